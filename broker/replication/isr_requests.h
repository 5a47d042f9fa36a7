#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/replication/followers.h"
#include "controller/metadata/command.h"

namespace millrace::broker {

/// The changes of in-sync replicas that the leaders of one shard ask the controller for: one
/// command at a time carries all that have gathered. Owned by the PartitionHost.
class IsrRequests {
 public:
  void add(controller::IsrChange change) { gathered_.push_back(std::move(change)); }
  /// The command to send now, if there is one; its answer comes to on_done().
  std::optional<controller::AlterPartitions> take_command(NodeId self, BrokerEpoch epoch);
  std::vector<IsrChangeResult> on_done(const controller::CommandResult& result);

 private:
  std::vector<controller::IsrChange> gathered_;
  std::vector<controller::IsrChange> asked_;  // of the command under way
};

}  // namespace millrace::broker
