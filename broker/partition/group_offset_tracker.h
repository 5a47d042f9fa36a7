#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"

namespace millrace::broker {

/// The committed offsets that group coordinators have reported to a partition's leader, for
/// millrace.retention.groups. Owned by the LeaderRole.
class GroupOffsetTracker {
 public:
  /// `committed` is 0 for a group that has no committed offset.
  void on_reported(const std::string& group, Offset committed, MonotonicTime now);

  /// Returns the lowest committed offset of `groups`. A group without a report in the last
  /// kGroupProgressAgeMax counts as being at offset 0.
  [[nodiscard]] Offset read_end(const std::vector<std::string>& groups, MonotonicTime now) const;

 private:
  struct ReportedOffset {
    Offset committed;
    MonotonicTime at;
  };
  std::map<std::string, ReportedOffset> reported_;
};

}  // namespace millrace::broker
