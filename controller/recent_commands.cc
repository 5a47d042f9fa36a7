#include "controller/recent_commands.h"

#include "controller/metadata/command_codec.h"

namespace millrace::controller {
namespace {

CommandResult unknown_result(std::string message) {
  CommandResult result;
  result.error = Error{ErrorCode::kTimedOut, std::move(message)};
  return result;
}

}  // namespace

CommandRecord make_command_record(const CommandId& id, const CommandResult& result) {
  const SharedBytes bytes = encode(result);
  if (bytes.size() > kRecordedResultBytesMax) return {id.uuid, ""};
  return {id.uuid, std::string(as_text(bytes.view()))};
}

void RecentCommands::add(Offset offset, const MetadataTransaction& records) {
  const auto* record = records.empty() ? nullptr : std::get_if<CommandRecord>(&records.back());
  if (record == nullptr) return;
  commands_.push_back({offset, *record});
  bytes_ += record->result.size();
  while (commands_.size() > kRecentCommandsMax || bytes_ > kRecentResultsBytesMax) {
    start_ = commands_.front().offset + 1;
    bytes_ -= commands_.front().record.result.size();
    commands_.pop_front();
  }
}

void RecentCommands::truncate(Offset end) {
  for (; !commands_.empty() && commands_.back().offset >= end; commands_.pop_back())
    bytes_ -= commands_.back().record.result.size();
}

std::optional<CommandResult> RecentCommands::earlier_result(const CommandId& id) const {
  for (const auto& [offset, record] : commands_) {
    if (record.id != id.uuid) continue;
    CommandResult result = decode_result(as_bytes(record.result))
                               .value_or(unknown_result(
                                   "the request took effect, but its response was lost; check the "
                                   "result before you retry"));
    result.metadata_end = offset + 1;  // later entries may have undone the change
    return result;
  }
  if (id.retry_from == kNoOffset || id.retry_from >= start_) return std::nullopt;
  return unknown_result(
      "the response of the quorum's leader was lost: the change may or may not have happened; "
      "check, then retry");
}

}  // namespace millrace::controller
