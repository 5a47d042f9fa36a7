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

  /// Returns when the offset expires. In an empty group the retention time starts when the last
  /// member left or the offset was committed, whichever is later. In a group with members it starts
  /// at the commit, for topics that no member subscribes to. Returns nullopt for other topics, and
  /// while the members rebalance.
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
