#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>

#include "broker/groups/group.h"

/// Computes when unused committed offsets expire. Pure.
namespace millrace::broker {

/// A committed offset whose retention time has passed. The OffsetCleaner keeps such an offset while
/// the partition still holds records that the group can read from there.
struct OldOffset {
  std::string group_id;
  NamedPartition partition;
  Offset offset;
  std::chrono::milliseconds age{};  // since the group last used the offset
};

/// The expiry times of one group's offsets, valid while the group does not change. The group
/// outlives this object.
class OffsetExpiry {
 public:
  OffsetExpiry(const Group& group, Duration retention);

  /// Returns when the offset expires. In an empty group, the retention time starts when the last
  /// member left or the offset was committed, whichever is later. In a group with members, the
  /// retention time starts at the commit if no member subscribes to the topic. Returns nullopt if a
  /// member subscribes to the topic, if the subscriptions are unknown, or while a classic group
  /// rebalances.
  [[nodiscard]] std::optional<TimestampMs> expiry_time(const std::string& topic,
                                                       const CommittedOffset& committed) const;
  /// Returns when the offset's retention time started, or nullopt; see expiry_time().
  [[nodiscard]] std::optional<TimestampMs> unused_since(const std::string& topic,
                                                        const CommittedOffset& committed) const;

 private:
  const Group& group_;
  const std::chrono::milliseconds retention_;
  std::optional<std::set<std::string>> subscribed_;
};

}  // namespace millrace::broker
