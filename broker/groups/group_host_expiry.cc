#include <algorithm>
#include <iterator>
#include <map>

#include "broker/groups/group_host.h"
#include "broker/limits.h"

/// Which old offsets of the groups on this shard are forgotten: it depends on what their partitions
/// still have.
namespace millrace::broker {

namespace {

constexpr std::int64_t kLogEnd = -1;
/// All shards of a node have heard of a new topic within this.
constexpr std::chrono::minutes kNewTopicKnown{1};

}  // namespace

GroupCoordinator::IsTopicThere GroupHost::is_topic_there() const {
  return [this](const std::string& name, const TopicId& id) {
    const controller::Topic* const topic = image_->topic(std::string_view(name));
    return topic != nullptr && (id.is_zero() || id == topic->id);
  };
}

/// Asks the partitions that old offsets are about for their ends. Without an in-sync replica on
/// this node, what the leader last said for the metrics decides.
void GroupHost::look_for_old_offsets(const TopicPartitionId& id, Led& led) {
  led.next_expiry = now_.mono + config_.retention_check;
  led.groups->begin(now_);
  led.groups->delete_idle_groups();
  led.groups->forget_topics(is_topic_there(), kNewTopicKnown);
  pass_on_actions(id, led);
  std::map<NamedPartition, std::vector<OldOffset>> by_partition;
  std::vector<OldOffset> abandoned;
  const auto exempt = config_.retention_max ? retention_groups(*image_) : std::set<std::string>();
  for (OldOffset& old : led.groups->old_offsets()) {
    const bool is_abandoned = config_.retention_max && old.age >= *config_.retention_max &&
                              !exempt.contains(old.group_id);
    (is_abandoned ? abandoned : by_partition[old.partition]).push_back(std::move(old));
  }
  led.groups->forget(abandoned);
  pass_on_actions(id, led);
  for (auto& [partition, old] : by_partition) {
    const controller::Topic* const topic = image_->topic(std::string_view(partition.first));
    if (topic == nullptr) continue;
    const TopicPartitionId about{topic->id, partition.second};
    const controller::Partition* const state = image_->partition(about);
    if (state != nullptr && !contains(state->isr, node_)) {
      std::erase_if(old, [&](const OldOffset& each) {
        return !led.lags.cannot_read_on(each.group_id, about, each.offset, now_.mono);
      });
      led.groups->forget(old);
      pass_on_actions(id, led);
      continue;
    }
    const ReplyAddress reply_to = ask_about_old(id, led, about, std::move(old));
    output_.messages.emplace_back(shard_of(about, shard_count_),
                                  ShardMessage{OffsetLookupRequest{
                                      reply_to, 0, about, kNoLeaderEpoch, kLogEnd, false, true}});
  }
}

ReplyAddress GroupHost::ask_about_old(const TopicPartitionId& id, const Led& led,
                                      const TopicPartitionId& about, std::vector<OldOffset> old) {
  return {self_, questions_.add({id, led.epoch, about, std::move(old)})};
}

/// Where the replica cannot tell, the offsets stay. The partition is asked
/// for its start if something lies behind some of them.
void GroupHost::forget_if_read(const Asked& asked, Led& led, const OffsetLookupResponse& end) {
  if (end.error) return;
  std::vector<OldOffset> read;
  std::vector<OldOffset> others;
  std::partition_copy(asked.old.begin(), asked.old.end(), std::back_inserter(read),
                      std::back_inserter(others),
                      [&](const OldOffset& old) { return old.offset >= end.markers_from; });
  led.groups->begin(now_);
  led.groups->forget(read);
  pass_on_actions(asked.id, led);
  if (others.empty()) return;
  ShardFetchRequest ask;  // of no records
  ask.reply_to = ask_about_old(asked.id, led, asked.about, std::move(others));
  ask.parts.push_back({0, asked.about, kNoLeaderEpoch, kNoLeaderEpoch, Offset(0), 0});
  ask.from_follower = true;
  output_.messages.emplace_back(shard_of(asked.about, shard_count_), ShardMessage{std::move(ask)});
}

/// The records behind an offset that the log no longer has do not keep it: whoever came back with
/// it would begin by auto.offset.reset, as without one.
void GroupHost::forget_if_deleted(const Asked& asked, Led& led, const PartitionFetchResult& part) {
  if (part.log_start == kNoOffset) return;
  std::vector<OldOffset> deleted;
  std::copy_if(asked.old.begin(), asked.old.end(), std::back_inserter(deleted),
               [&](const OldOffset& old) { return old.offset < part.lowest_fetch_offset; });
  led.groups->begin(now_);
  led.groups->forget(deleted);
  pass_on_actions(asked.id, led);
}

}  // namespace millrace::broker
