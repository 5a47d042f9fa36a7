#include "broker/partition/shard_replication.h"

namespace millrace::broker {

/// Windows belong to the node, whatever has become of the partition.
void ShardReplication::take_credit(NodeId from, const ReplicaMessage& message,
                                   ShardOutput& outbox) {
  if (const auto* attach = std::get_if<AttachRequest>(&message)) {
    feed_.on_window(from, attach->window);
  } else if (const auto* ack = std::get_if<ReplicaAck>(&message)) {
    if (ack->taken_bytes > 0) feed_.on_taken(from, ack->data_class, ack->taken_bytes, outbox);
  }
}

void ShardReplication::on_received(const ReplicaMessages& received, Now now, ShardOutput& outbox) {
  for (const ReplicaMessage& message : received.messages) {
    take_credit(received.from, message, outbox);
    std::visit(
        [&]<class Message>(const Message& one) {
          if constexpr (std::is_same_v<Message, LagResponse>) {
            return;  // for the coordinators of groups
          } else if (Partition* const partition = find_(one.id)) {
            partition->on_replica(received.from, one, now, outbox);
            publish_changes_(*partition);
          } else if constexpr (std::is_same_v<Message, AttachRequest>) {
            outbox.replica_messages.emplace_back(
                received.from, AttachResponse{one.id, one.leader_epoch, one.session,
                                              AttachOutcome::kNotHere, kNoOffset, kNoLeaderEpoch});
          } else if constexpr (std::is_same_v<Message, ReplicaData>) {
            if (!one.batches.empty())
              outbox.replica_messages.emplace_back(received.from, given_back(one));
          }
        },
        message);
  }
}

void ShardReplication::on_stream(const ReplicaStreamChanged& changed,
                                 const std::vector<TopicPartitionId>& ids, Now now,
                                 ShardOutput& outbox) {
  if (changed.is_leader && changed.is_connected) around_.leaders.insert(changed.node);
  if (changed.is_leader && !changed.is_connected) around_.leaders.erase(changed.node);
  if (!changed.is_leader && !changed.is_connected) feed_.on_stream_lost(changed.node);
  for (const TopicPartitionId& id : ids) {
    Partition* const partition = find_(id);
    partition->on_stream(changed, now, outbox);
    publish_changes_(*partition);
  }
}

void ShardReplication::on_read(const ReplicaFeed::ColdFeed& cold, Result<storage::ReadResult> read,
                               ShardOutput& outbox) {
  feed_.on_read(cold, std::move(read), outbox);
}

void ShardReplication::after(Partition& partition, ShardOutput& outbox) {
  const TopicPartitionId& id = partition.id();
  const bool has_followers = partition.is_leader() && !partition.followers().sessions().empty();
  if (has_followers) {
    led_.insert(id);
    feed_.feed(partition, outbox);
    if (partition.take_moved_ends()) moved_ends_.insert(id);
  } else {
    led_.erase(id);
  }
  if (partition.needs_ticks()) {
    waiting_.insert(id);
  } else {
    waiting_.erase(id);
  }
}

void ShardReplication::forget(const TopicPartitionId& id) {
  led_.erase(id);
  moved_ends_.erase(id);
  waiting_.erase(id);
}

void ShardReplication::on_tick(Now now, ShardOutput& outbox) {
  for (const TopicPartitionId& id : std::exchange(moved_ends_, {}))
    if (Partition* const partition = find_(id)) partition->send_ends(outbox);
  const std::vector<TopicPartitionId> waiting(waiting_.begin(), waiting_.end());
  for (const TopicPartitionId& id : waiting) {
    Partition* const partition = find_(id);
    partition->on_tick(now, outbox);
    publish_changes_(*partition);
  }
  if (now.mono < next_isr_check_) return;
  discount_own_stalls(now.mono);
  next_isr_check_ = now.mono + kIsrCheckInterval;
  check_isrs(now.mono, outbox);
}

/// Followers do not lag while they wait for this node. After a stall of the loop their
/// acknowledgements may still be in its mailbox.
void ShardReplication::discount_own_stalls(MonotonicTime now) {
  if (now - next_isr_check_ >= kLeaderStallTime) {
    for (const TopicPartitionId& id : led_) find_(id)->restart_lag_clock(kNoNode, now);
  }
  for (const auto& [id, follower] : feed_.find_stalled_reads(kIsrCheckInterval)) {
    if (Partition* const partition = find_(id)) partition->restart_lag_clock(follower, now);
  }
}

void ShardReplication::check_isrs(MonotonicTime now, ShardOutput& outbox) {
  for (const TopicPartitionId& id : led_) {
    if (auto change = find_(id)->propose_isr(now)) isr_requests_.add(std::move(*change));
  }
  const auto self = around_.brokers.find(self_);
  if (self == around_.brokers.end()) return;
  if (auto command = isr_requests_.take_command(self_, self->second.epoch))
    outbox.commands.emplace_back(kIsrToken, controller::Command{std::move(*command)});
}

void ShardReplication::on_isr_done(const controller::CommandResult& result) {
  for (const auto& answer : isr_requests_.on_done(result)) {
    Partition* const partition = find_(answer.id);
    if (partition == nullptr) continue;
    partition->on_isr_answer(answer);
    publish_changes_(*partition);
  }
}

}  // namespace millrace::broker
