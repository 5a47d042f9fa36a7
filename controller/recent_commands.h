#pragma once

#include <deque>
#include <optional>

#include "controller/metadata/command.h"
#include "controller/metadata/records.h"

namespace millrace::controller {

/// The limits of RecentCommands on one node.
inline constexpr std::size_t kRecentCommandsMax = 4'096;
inline constexpr std::size_t kRecentResultsBytesMax = 8 << 20;
/// A larger result is not recorded.
inline constexpr std::size_t kRecordedResultBytesMax = 1 << 20;

CommandRecord make_command_record(const CommandId& id, const CommandResult& result);

/// The results of the newest commands in the metadata log, by which a controller responds to a
/// retry without running the command again. Snapshots do not contain them.
///
/// Owner: the Controller, also while it is a standby.
class RecentCommands {
 public:
  /// The entries below `start` are unknown.
  explicit RecentCommands(Offset start) : start_(start) {}

  /// To be called for each entry, in order.
  void add(Offset offset, const MetadataTransaction& records);
  /// Forgets the entries at `end` and above.
  void truncate(Offset end);
  /// Returns nothing if the command has to run. The result has the error kTimedOut if an earlier
  /// attempt may have taken effect, and its result is not known.
  [[nodiscard]] std::optional<CommandResult> earlier_result(const CommandId& id) const;

 private:
  struct Recorded {
    Offset offset;
    CommandRecord record;
  };

  Offset start_;
  std::deque<Recorded> commands_;
  std::size_t bytes_ = 0;
};

}  // namespace millrace::controller
