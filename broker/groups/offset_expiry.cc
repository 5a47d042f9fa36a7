#include "broker/groups/offset_expiry.h"

#include <algorithm>
#include <map>

#include "broker/groups/group_coordinator.h"
#include "broker/groups/subscription.h"
#include "broker/limits.h"

namespace millrace::broker {

OffsetExpiry::OffsetExpiry(const Group& group, Duration retention)
    : group_(group), retention_(std::chrono::duration_cast<std::chrono::milliseconds>(retention)) {
  if (group.consumer || group.phase == Group::Phase::kStable)
    subscribed_ = subscribed_topics(group);
}

std::optional<TimestampMs> OffsetExpiry::end_of(const std::string& topic,
                                                const CommittedOffset& committed) const {
  const auto since = unused_since(topic, committed);
  if (!since) return std::nullopt;
  return *since + committed.retention.value_or(retention_).count();
}

std::optional<TimestampMs> OffsetExpiry::unused_since(const std::string& topic,
                                                      const CommittedOffset& committed) const {
  if (group_.phase == Group::Phase::kEmpty && group_.member_count() == 0) {
    const TimestampMs emptied_at =
        group_.consumer ? group_.consumer->epochs().target_at : group_.changed_at;
    return std::max(emptied_at, committed.committed_at);
  }
  if (!subscribed_ || subscribed_->contains(topic)) return std::nullopt;
  return committed.committed_at;
}

std::vector<OldOffset> GroupCoordinator::old_offsets() {
  std::vector<OldOffset> old;
  auto at = groups_.lower_bound(next_old_group_);
  for (; at != groups_.end() && old.size() < kOldOffsetsMax; ++at) {
    const OffsetExpiry expiry(at->second, actions_.config.retention);
    for (const auto& [partition, committed] : at->second.offsets) {
      const auto end = expiry.end_of(partition.first, committed);
      if (!end || *end > actions_.now.wall) continue;
      const std::chrono::milliseconds age(actions_.now.wall -
                                          *expiry.unused_since(partition.first, committed));
      old.push_back({at->first, partition, committed.offset, age});
    }
  }
  // The next time everything from the start again, once it came to the end.
  next_old_group_ = at == groups_.end() ? "" : at->first;
  return old;
}

void GroupCoordinator::forget_topics(const IsTopicThere& is_there, Duration age_min) {
  const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(age_min).count();
  std::map<std::string, std::vector<NamedPartition>> gone;
  for (const auto& each : groups_) {
    const Group& group = each.second;
    const auto look_at = [&](const NamedPartition& partition, const CommittedOffset& newest) {
      const bool is_old = newest.committed_at + age <= actions_.now.wall;
      // A commit under way may be of a new topic with this name; the next check looks again.
      if (is_old && !group.storing.contains(partition) &&
          !is_there(partition.first, newest.topic_id))
        gone[group.id].push_back(partition);
    };
    for (const auto& [partition, committed] : group.offsets) {
      if (!group.pending.contains(partition)) look_at(partition, committed);
    }
    for (const NamedPartition& partition : group.pending.partitions())
      look_at(partition, group.pending.newest(partition));
  }
  for (const auto& [id, partitions] : gone)
    delete_offsets(id, partitions, [](kafka::KafkaError) {});
}

void GroupCoordinator::delete_idle_groups() {
  std::vector<std::string> ids;
  for (const auto& [id, group] : groups_) {
    if (group.is_idle()) ids.push_back(id);
  }
  for (const std::string& id : ids) delete_if_idle(id);
}

void GroupCoordinator::forget(const std::vector<OldOffset>& old) {
  std::map<std::string, std::vector<NamedPartition>> forgotten;
  for (const OldOffset& each : old) {
    const Group* const group = find(each.group_id);
    if (group == nullptr) continue;
    const auto committed = group->offsets.find(each.partition);
    if (committed == group->offsets.end()) continue;
    // Somebody may have joined or committed meanwhile.
    const auto end = OffsetExpiry(*group, actions_.config.retention)
                         .end_of(each.partition.first, committed->second);
    if (end && *end <= actions_.now.wall && !group->is_changing(each.partition))
      forgotten[each.group_id].push_back(each.partition);
  }
  for (const auto& [id, partitions] : forgotten)
    delete_offsets(id, partitions, [this, id = id](kafka::KafkaError) { delete_if_idle(id); });
}

}  // namespace millrace::broker
