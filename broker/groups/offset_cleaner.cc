#include "broker/groups/offset_cleaner.h"

#include <algorithm>
#include <iterator>

#include "broker/groups/group_progress.h"
#include "broker/limits.h"

namespace millrace::broker {

namespace {

/// The longest time by which another shard may learn of a new topic before this shard does. The
/// periodic check keeps younger offsets of an unknown topic, because the topic may just have been
/// created.
constexpr std::chrono::minutes kNewTopicDelayMax{1};

}  // namespace

OffsetCleaner::TopicExists OffsetCleaner::exists_in_metadata() const {
  return [this](const std::string& name, const TopicId& id) {
    const controller::Topic* const topic = shard_.metadata.image().topic(std::string_view(name));
    return topic != nullptr && (id.is_zero() || id == topic->id);
  };
}

void OffsetCleaner::on_loaded() {
  next_check_ = shard_.now.mono + actions_.config.retention_check;
  delete_offsets_of_missing_topics(exists_in_metadata(), Duration(0));
}

void OffsetCleaner::on_topics_deleted(const std::map<std::string, TopicId>& deleted) {
  const auto exists = [&](const std::string& name, const TopicId& id) {
    const auto found = deleted.find(name);
    return found == deleted.end() || (!id.is_zero() && id != found->second);
  };
  delete_offsets_of_missing_topics(exists, Duration(0));
}

void OffsetCleaner::on_tick() {
  if (shard_.now.mono < next_check_) return;
  next_check_ = shard_.now.mono + actions_.config.retention_check;
  delete_idle_groups();
  delete_offsets_of_missing_topics(exists_in_metadata(), kNewTopicDelayMax);
  const auto& age_max = actions_.config.retention_max;
  const auto exempt = age_max ? retention_groups(shard_.metadata.image()) : std::set<std::string>();
  std::map<NamedPartition, std::vector<OldOffset>> by_partition;
  std::vector<OldOffset> abandoned;
  for (OldOffset& old : find_old_offsets()) {
    const bool is_abandoned = age_max && old.age >= *age_max && !exempt.contains(old.group_id);
    (is_abandoned ? abandoned : by_partition[old.partition]).push_back(std::move(old));
  }
  expire(abandoned);
  for (auto& [partition, old] : by_partition) check_partition(partition, std::move(old));
}

/// Starts to check whether the groups in `old` still have records to read in the partition, by
/// requesting the log end offset from this node's replica. If this node is not in the ISR, the
/// cleaner expires offsets at once, based on the leader's last LagResponse.
void OffsetCleaner::check_partition(const NamedPartition& partition, std::vector<OldOffset> old) {
  const controller::MetadataImage& image = shard_.metadata.image();
  const controller::Topic* const topic = image.topic(std::string_view(partition.first));
  if (topic == nullptr) return;
  const TopicPartitionId id{topic->id, partition.second};
  const controller::Partition* const state = image.partition(id);
  if (state != nullptr && !contains(state->isr, shard_.config.node_id)) {
    std::erase_if(old, [&](const OldOffset& each) {
      return !lags_.is_at_end_or_out_of_range(each.group_id, id, each.offset, shard_.now.mono);
    });
    return expire(old);
  }
  const ReplyAddress reply_to = log_.expect<OffsetLookupResponse>(
      [this, id, old = std::move(old)](const auto& end) { on_log_end(id, old, end); });
  shard_.output.send(shard_.owner_of(id), OffsetLookupRequest{.reply_to = reply_to,
                                                              .id = id,
                                                              .timestamp = kLatestOffsetTimestamp,
                                                              .from_follower = true});
}

/// Expires the committed offsets that have reached the log end, and requests the log start offset
/// to check the others. If the lookup of the log end has failed, no offset expires.
void OffsetCleaner::on_log_end(const TopicPartitionId& id, const std::vector<OldOffset>& old,
                               const OffsetLookupResponse& end) {
  if (end.error) return;
  std::vector<OldOffset> at_end;
  std::vector<OldOffset> others;
  std::ranges::partition_copy(
      old, std::back_inserter(at_end), std::back_inserter(others),
      [&](const OldOffset& each) { return each.offset >= end.markers_from; });
  expire(at_end);
  if (others.empty()) return;
  ShardFetchRequest fetch;  // for no records
  fetch.reply_to =
      log_.expect<ShardFetchResponse>([this, others = std::move(others)](const auto& response) {
        on_log_start(others, response.parts.front());
      });
  fetch.parts.push_back({0, id, kNoLeaderEpoch, kNoLeaderEpoch, Offset(0), 0});
  fetch.from_follower = true;
  shard_.output.send(shard_.owner_of(id), std::move(fetch));
}

/// Expires the offsets below the log start. A consumer that returned with such an offset would
/// start from auto.offset.reset, as it does without an offset.
void OffsetCleaner::on_log_start(std::vector<OldOffset> old, const PartitionFetchResult& fetched) {
  if (fetched.log_start == kNoOffset) return;
  std::erase_if(old,
                [&](const OldOffset& each) { return each.offset >= fetched.lowest_fetch_offset; });
  expire(old);
}

std::vector<OldOffset> OffsetCleaner::find_old_offsets() {
  std::vector<OldOffset> old;
  auto at = groups_.all().lower_bound(next_old_group_);
  for (; at != groups_.all().end() && old.size() < kOldOffsetsMax; ++at) {
    const OffsetExpiry expiry(at->second, actions_.config.retention);
    for (const auto& [partition, committed] : at->second.offsets) {
      const auto end = expiry.expiry_time(partition.first, committed);
      if (!end || *end > actions_.now.wall) continue;
      const std::chrono::milliseconds age(actions_.now.wall -
                                          *expiry.unused_since(partition.first, committed));
      old.push_back({at->first, partition, committed.offset, age});
    }
  }
  // After the last group, the next call starts with the first one again.
  next_old_group_ = at == groups_.all().end() ? "" : at->first;
  return old;
}

void OffsetCleaner::delete_offsets_of_missing_topics(const TopicExists& exists, Duration age_min) {
  const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(age_min).count();
  std::map<std::string, std::vector<NamedPartition>> missing;
  for (const auto& each : groups_.all()) {
    const Group& group = each.second;
    const auto check = [&](const NamedPartition& partition, const CommittedOffset& newest) {
      const bool is_old = newest.committed_at + age <= actions_.now.wall;
      // A commit in flight may be for a new topic with this name; the next check decides.
      if (is_old && !group.storing.contains(partition) && !exists(partition.first, newest.topic_id))
        missing[group.id].push_back(partition);
    };
    for (const auto& [partition, committed] : group.offsets) {
      if (!group.pending.contains(partition)) check(partition, committed);
    }
    for (const NamedPartition& partition : group.pending.partitions())
      check(partition, group.pending.newest(partition));
  }
  for (const auto& [id, partitions] : missing)
    offsets_.delete_offsets(id, partitions, [](kafka::KafkaError) {});
  flush_();
}

void OffsetCleaner::delete_idle_groups() {
  std::vector<std::string> ids;
  for (const auto& [id, group] : groups_.all()) {
    if (group.is_idle()) ids.push_back(id);
  }
  for (const std::string& id : ids) coordinator_.delete_if_idle(id);
}

void OffsetCleaner::expire(const std::vector<OldOffset>& old) {
  std::map<std::string, std::vector<NamedPartition>> expired;
  for (const OldOffset& each : old) {
    const Group* const group = groups_.find(each.group_id);
    if (group == nullptr) continue;
    const auto committed = group->offsets.find(each.partition);
    if (committed == group->offsets.end()) continue;
    // A member may have joined or a client may have committed in the meantime.
    const auto end = OffsetExpiry(*group, actions_.config.retention)
                         .expiry_time(each.partition.first, committed->second);
    if (end && *end <= actions_.now.wall && !group->is_changing(each.partition))
      expired[each.group_id].push_back(each.partition);
  }
  for (const auto& [id, partitions] : expired)
    offsets_.delete_offsets(id, partitions,
                            [this, id = id](kafka::KafkaError) { offsets_.delete_if_idle(id); });
  flush_();
}

}  // namespace millrace::broker
