#include "broker/partition/shard_replication.h"

#include "broker/limits.h"
#include "broker/topic_traits.h"

namespace millrace::broker {
namespace {

/// `is_member` says whether `set` has the id, which saves most lookups.
void set_membership(absl::btree_set<TopicPartitionId>& set, const TopicPartitionId& id,
                    bool& is_member, bool has_to_be_member) {
  if (std::exchange(is_member, has_to_be_member) == has_to_be_member) return;
  if (has_to_be_member) {
    set.insert(id);
  } else {
    set.erase(id);
  }
}

}  // namespace

LeaderReplication* ShardReplication::find_leader(const TopicPartitionId& id) const {
  Partition* const partition = find_(id);
  return partition != nullptr && partition->leader() != nullptr
             ? &partition->leader()->replication()
             : nullptr;
}

/// Credit belongs to the follower's node, so it counts even if the partition no longer exists.
void ShardReplication::take_credit(NodeId from, const ReplicaMessage& message) {
  if (const auto* attach = std::get_if<AttachRequest>(&message)) {
    feed_.on_window(from, attach->window);
  } else if (const auto* ack = std::get_if<ReplicaAck>(&message)) {
    if (ack->taken_bytes > 0) feed_.on_credit(from, ack->data_class, ack->taken_bytes);
  }
}

void ShardReplication::on_received(const ReplicaMessages& received) {
  for (const ReplicaMessage& message : received.messages) {
    if (std::holds_alternative<LagResponse>(message)) continue;   // for group coordinators
    if (std::holds_alternative<ShareMessage>(message)) continue;  // for the ShareHost
    take_credit(received.from, message);
    if (Partition* const partition =
            find_(std::visit([](const auto& body) { return body.id; }, message))) {
      partition->on_replica_message(received.from, message);
      publish_changes_(*partition);
    } else {
      on_unknown_partition(received.from, message);
    }
  }
}

void ShardReplication::on_unknown_partition(NodeId from, const ReplicaMessage& message) {
  if (const auto* attach = std::get_if<AttachRequest>(&message)) {
    context_.send_to_node(from, AttachResponse{attach->id, attach->leader_epoch, attach->session,
                                               AttachOutcome::kNotHere, kNoOffset, kNoLeaderEpoch});
  } else if (const auto* data = std::get_if<ReplicaData>(&message)) {
    if (!data->batches.empty()) context_.send_to_node(from, credit_for_dropped(*data));
  }
}

void ShardReplication::on_stream(const ReplicaStreamChanged& changed,
                                 const std::vector<TopicPartitionId>& ids) {
  if (changed.is_leader && changed.is_connected) context_.connected_leaders.insert(changed.node);
  if (changed.is_leader && !changed.is_connected) context_.connected_leaders.erase(changed.node);
  if (!changed.is_leader && !changed.is_connected) feed_.on_stream_lost(changed.node);
  for (const TopicPartitionId& id : ids) {
    Partition* const partition = find_(id);
    partition->on_stream_changed(changed);
    publish_changes_(*partition);
  }
}

void ShardReplication::after(Partition& partition) {
  const TopicPartitionId& id = partition.replica().id;
  LeaderRole* const leader = partition.leader();
  const bool has_followers =
      leader != nullptr && !leader->replication().followers().sessions().empty();
  set_membership(unsettled_, id, partition.account().is_unsettled, has_followers);
  if (has_followers) {
    feed_.feed(partition);
    schedule_offsets(partition.replica(), leader->replication());
  }
  set_membership(ticking_, id, partition.account().is_ticking, partition.needs_ticks());
}

void ShardReplication::schedule_offsets(const LocalReplica& replica, LeaderReplication& leader) {
  using Change = LeaderReplication::OffsetChange;
  const Change change = leader.take_offset_change();
  if (change == Change::kNone) return;
  leader.send_offsets(LeaderReplication::Recipients::kWithConsumers);
  const bool may_wait = change == Change::kOnlyHighWatermark && !context_.redirects_consumers &&
                        !is_internal_topic(replica.topic);
  (may_wait ? just_committed_ : changed_offsets_).insert(replica.id);
  committed_earlier_.erase(replica.id);
}

void ShardReplication::send_due_offsets() {
  if (context_.now.mono >= next_delayed_offsets_) {
    next_delayed_offsets_ = context_.now.mono + kHighWatermarkDelay;
    changed_offsets_.merge(std::exchange(committed_earlier_, std::exchange(just_committed_, {})));
  }
  for (const TopicPartitionId& id : std::exchange(changed_offsets_, {})) {
    if (LeaderReplication* const leader = find_leader(id)) leader->send_offsets();
  }
}

void ShardReplication::forget(const TopicPartitionId& id) {
  unsettled_.erase(id);
  changed_offsets_.erase(id);
  just_committed_.erase(id);
  committed_earlier_.erase(id);
  ticking_.erase(id);
}

void ShardReplication::on_tick() {
  feed_.on_tick();
  send_due_offsets();
  for (const TopicPartitionId& id : std::vector(ticking_.begin(), ticking_.end())) {
    Partition* const partition = find_(id);
    partition->on_tick();
    publish_changes_(*partition);
  }
  if (context_.now.mono < next_isr_check_) return;
  discount_own_stalls();
  next_isr_check_ = context_.now.mono + kIsrCheckInterval;
  check_isrs();
}

/// Followers do not lag while they wait for this node. After a stall of the loop, their
/// acknowledgements may still be in its mailbox.
void ShardReplication::discount_own_stalls() {
  const MonotonicTime now = context_.now.mono;
  const auto restart_lag_clock = [&](const TopicPartitionId& id, NodeId follower) {
    if (LeaderReplication* const leader = find_leader(id))
      leader->followers().restart_lag_clock(follower, now);
  };
  if (now - next_isr_check_ >= kLeaderStallTime) {
    for (const TopicPartitionId& id : unsettled_) restart_lag_clock(id, kNoNode);
  }
  for (const auto& [id, follower] : feed_.find_stalled_reads(kIsrCheckInterval))
    restart_lag_clock(id, follower);
}

/// Returns whether the ISR needs no further check before the partition's next event.
bool ShardReplication::check_isr(Partition& partition) {
  if (partition.leader() == nullptr || !partition.replica().has_usable_log()) return true;
  LeaderReplication& leader = partition.leader()->replication();
  if (partition.is_handing_over()) {
    leader.followers().release_awaited();
    return false;
  }
  if (auto change = leader.propose_isr(partition.repair().has_corruption()))
    isr_requests_.add(std::move(*change));
  return leader.followers().is_isr_settled(partition.replica().log->written_end(),
                                           context_.now.mono);
}

void ShardReplication::check_isrs() {
  std::vector<Partition*> released;
  absl::erase_if(unsettled_, [&](const TopicPartitionId& id) {
    Partition& partition = *find_(id);
    partition.account().is_unsettled = !check_isr(partition);
    if (partition.leader() != nullptr &&
        partition.leader()->replication().followers().take_released())
      released.push_back(&partition);
    return !partition.account().is_unsettled;
  });
  for (Partition* const partition : released) {
    partition->advance();
    publish_changes_(*partition);
  }
  const auto self = context_.brokers.find(context_.node);
  if (self == context_.brokers.end()) return;
  if (auto command = isr_requests_.take_command(context_.node, self->second.epoch))
    context_.output.commands.emplace_back(kIsrToken, controller::Command{std::move(*command)});
}

void ShardReplication::on_isr_done(const controller::CommandResult& result) {
  for (const IsrChangeResult& change : isr_requests_.on_done(result)) {
    Partition* const partition = find_(change.id);
    if (partition == nullptr) continue;
    if (LeaderRole* const leader = partition->leader())
      leader->replication().followers().on_proposal_result(change);
    publish_changes_(*partition);
  }
}

}  // namespace millrace::broker
