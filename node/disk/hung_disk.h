#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/clock.h"
#include "controller/metadata/command.h"
#include "node/disk/disk_operations.h"

namespace millrace::node {

/// Decides whether this node's disk is hung: an operation has not returned for
/// controller::kHungDiskTime. A value without a clock, on the metadata loop.
class HungDisk {
 public:
  /// The node has to see an overdue operation for this long. After a pause of the whole process,
  /// every operation looks old for a moment.
  static constexpr Duration kConfirmTime = std::chrono::seconds(1);
  /// From this age on an operation is overdue.
  static constexpr Duration kOverdueAge = controller::kHungDiskTime - kConfirmTime;
  /// The disk counts as hung for this long after the last overdue operation, so that the node can
  /// apply the metadata that it has missed before it accepts records again.
  static constexpr Duration kRecoveryTime = std::chrono::seconds(1);

  /// To be called with every tick. Returns whether is_hung() has changed.
  bool observe(const std::optional<PendingDiskOperation>& oldest, MonotonicTime now);

  /// The age of the overdue operation that observe() saw last; 0 if it saw none.
  [[nodiscard]] std::chrono::microseconds overdue_age() const { return overdue_age_; }
  [[nodiscard]] bool is_hung() const { return !reason_.empty(); }
  /// A text for the operator; empty while the disk is not hung.
  [[nodiscard]] const std::string& reason() const { return reason_; }

 private:
  std::chrono::microseconds overdue_age_{0};
  std::optional<MonotonicTime> overdue_since_;
  MonotonicTime recovered_at_;
  std::string reason_;
};

}  // namespace millrace::node
