#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>

#include "broker/groups/group.h"

/// When committed offsets are forgotten that nobody needs any more. Pure.
namespace millrace::broker {

/// An offset that is old enough. Whether its partition has records that the group has not read and
/// still can read is for others to find out: then it stays.
struct OldOffset {
  std::string group_id;
  NamedPartition partition;
  Offset offset;
  std::chrono::milliseconds age{};  // since the group last used it
};

/// The expiry of one group's offsets, as long as the group stays as it is. The group outlives it.
class OffsetExpiry {
 public:
  OffsetExpiry(const Group& group, Duration retention);

  /// The retention time after the last member left or the offset was committed. While the group has
  /// members: after the commit, for topics that none of them has subscribed to. Nothing for others,
  /// and while the members rebalance.
  [[nodiscard]] std::optional<TimestampMs> end_of(const std::string& topic,
                                                  const CommittedOffset& committed) const;
  /// When that retention time began.
  [[nodiscard]] std::optional<TimestampMs> unused_since(const std::string& topic,
                                                        const CommittedOffset& committed) const;

 private:
  const Group& group_;
  const std::chrono::milliseconds retention_;
  std::optional<std::set<std::string>> subscribed_;
};

}  // namespace millrace::broker
