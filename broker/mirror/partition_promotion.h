#pragma once

#include <optional>
#include <string>

#include "broker/mirror/copied_log.h"

namespace millrace::broker {

/// Decides when a leader seals its copy of a partition for a promotion. The PartitionCopy that owns
/// it creates a new one for each attempt, so that only observations after the command count.
class PartitionPromotion {
 public:
  /// A log end offset of the source, with what the copy knew when it received that offset.
  struct SourceEnd {
    Offset offset;
    MonotonicTime requested_at;
    MonotonicTime received_at;
    bool has_all_partitions = false;  // the topic has as many partitions here as at the source
    bool may_lack_tombstones = false;
    bool accepts_loss = false;
  };

  /// Returns whether the controller has to be informed: the partition is sealed now, or the source
  /// has grown. `name` is the partition's, for the message.
  bool on_source_end(const SourceEnd& end, const CopiedLog& log, const std::string& name);
  /// Aborts the open transactions and seals the partition without the source. Call it repeatedly.
  void force(CopiedLog& log);

  [[nodiscard]] const std::optional<Offset>& sealed_end() const { return sealed_end_; }
  /// Describes the writes that the source has taken since the command; empty if there were none.
  [[nodiscard]] const std::string& growth() const { return growth_; }
  /// Describes what keeps the leader from sealing the partition; empty once it is sealed.
  [[nodiscard]] const std::string& waits_for() const { return waits_for_; }

 private:
  [[nodiscard]] std::string find_obstacle(const SourceEnd& end, const CopiedLog& log) const;

  std::optional<Offset> source_end_;
  MonotonicTime quiet_since_;
  std::optional<Offset> end_before_markers_;  // those of a forced promotion
  std::optional<Offset> sealed_end_;
  std::string growth_;
  std::string waits_for_ = "a response of the source";
};

}  // namespace millrace::broker
