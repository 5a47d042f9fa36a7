#include "broker/partition/group_offset_tracker.h"

#include <algorithm>

#include "broker/limits.h"

namespace millrace::broker {

void GroupOffsetTracker::on_reported(const std::string& group, Offset committed,
                                     MonotonicTime now) {
  reported_[group] = {committed, now};
}

Offset GroupOffsetTracker::read_end(const std::vector<std::string>& groups,
                                    MonotonicTime now) const {
  Offset end(INT64_MAX);
  for (const std::string& group : groups) {
    const auto reported = reported_.find(group);
    const bool is_fresh =
        reported != reported_.end() && now - reported->second.at <= kGroupProgressAgeMax;
    end = std::min(end, is_fresh ? reported->second.committed : Offset(0));
  }
  return end;
}

}  // namespace millrace::broker
