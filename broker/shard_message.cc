#include "broker/shard_message.h"

#include <utility>

#include "broker/shard_output.h"

namespace millrace::broker {

// ShardOutput's functions are defined here, so that no subject has to include the others.

ShardOutput::ShardOutput() = default;
ShardOutput::ShardOutput(ShardOutput&&) noexcept = default;
ShardOutput& ShardOutput::operator=(ShardOutput&&) noexcept = default;
ShardOutput::~ShardOutput() = default;

void ShardOutput::send(ShardIndex to, PartitionMessage&& message) {
  messages.emplace_back(to, std::move(message));
}

void ShardOutput::send(ShardIndex to, GroupCoordinatorMessage&& message) {
  messages.emplace_back(to, std::move(message));
}

void ShardOutput::send(ShardIndex to, TransactionCoordinatorMessage&& message) {
  messages.emplace_back(to, std::move(message));
}

void ShardOutput::send(ShardIndex to, MirrorMessage&& message) {
  messages.emplace_back(to, std::move(message));
}

void ShardOutput::send(ShardIndex to, ShareHostMessage&& message) {
  messages.emplace_back(to, std::move(message));
}

void ShardOutput::send(ShardIndex to, ShardEvent&& message) {
  messages.emplace_back(to, std::move(message));
}

void ShardOutput::send(ShardIndex to, BackupMessage&& message) {
  messages.emplace_back(to, std::move(message));
}

}  // namespace millrace::broker
