#include "tests/sim/cluster/cluster_oracle.h"

#include <fmt/format.h>

#include <algorithm>

#include "controller/metadata/reassignment.h"
#include "controller/metadata/small_list.h"
#include "tests/sim/cluster/keyed_records.h"

namespace millrace::sim {
namespace {

using controller::contains;

}  // namespace

BatchNumber ClusterOracle::new_batch(const TopicPartitionId& id, int producer,
                                     std::int32_t records) {
  batches_.push_back({id, producer, records});
  return static_cast<BatchNumber>(batches_.size()) - 1;
}

void ClusterOracle::on_acked(BatchNumber number, Offset base_offset) {
  Batch& batch = batches_.at(static_cast<std::size_t>(number));
  const auto& facts = partitions_[batch.id];
  const Offset end = base_offset + batch.records;
  if (batch.seen != kNoOffset && batch.seen != base_offset && !may_come_again(batch)) {
    violated_(fmt::format("I9: batch {} was read at offset {} and acknowledged at {}", number,
                          batch.seen.value(), base_offset.value()));
  }
  const auto copies = std::count_if(facts.durable.begin(), facts.durable.end(),
                                    [&](const auto& each) { return each.second >= end; });
  if (copies < facts.min_isr) {
    violated_(fmt::format(
        "I1: batch {} at offset {} was acknowledged, and {} disks have it of at least {}", number,
        base_offset.value(), copies, facts.min_isr));
  }
  batch.acked = base_offset;
  acked_records_ += static_cast<std::uint64_t>(batch.records);
}

void ClusterOracle::on_acked_by_leader(BatchNumber number, Offset base_offset) {
  Batch& batch = batches_.at(static_cast<std::size_t>(number));
  if (batch.seen != kNoOffset && batch.seen != base_offset)
    violated_(fmt::format("I9: batch {} was read at offset {} and acknowledged at {}", number,
                          batch.seen.value(), base_offset.value()));
  batch.acked = base_offset;
  acked_records_ += static_cast<std::uint64_t>(batch.records);
}

/// Whether the batch may be stored twice, because it was deleted before its producer got the
/// acknowledgement. As in Kafka, a replica that reset its log has no state of a producer whose
/// records are gone.
bool ClusterOracle::may_come_again(const Batch& batch) {
  const bool is_deleted = batch.seen < log_start_(batch.id);
  if (is_deleted) partitions_[batch.id].is_producer_forgotten = true;
  return is_deleted;
}

Offset ClusterOracle::first_unanswered(const TopicPartitionId& id) const {
  Offset first(INT64_MAX);
  for (const Batch& each : batches_) {
    const bool waits = each.producer != kNoOrder && each.acked == kNoOffset;
    if (each.id == id && waits && each.seen != kNoOffset) first = std::min(first, each.seen);
  }
  return first;
}

void ClusterOracle::on_refused(BatchNumber number) {
  Batch& batch = batches_.at(static_cast<std::size_t>(number));
  batch.is_refused = true;
  if (batch.seen != kNoOffset)
    violated_(fmt::format("I9: batch {} was read, then refused for good", number));
}

void ClusterOracle::on_read(const TopicPartitionId& id, Offset from,
                            const kafka::BatchHeader& header) {
  const BatchNumber number = header.base_timestamp - kFirstTimestamp;
  const auto where =
      fmt::format("partition {} at offset {}", id.partition.value(), header.base_offset.value());
  const bool is_compacted = partitions_[id].is_compacted;
  const auto has_fewer = [&] {
    return is_compacted && header.record_count < batch(number).records;
  };
  if (number < 0 || number >= static_cast<BatchNumber>(batches_.size()) || batch(number).id != id ||
      (batch(number).records != header.record_count && !has_fewer())) {
    return violated_("I9: nobody sent what was read from " + where);
  }
  if (header.end_offset() <= from || (header.base_offset > from && !is_compacted))
    violated_(
        fmt::format("I8: offset {} was asked for, and the answer is of {}", from.value(), where));
  Batch& batch = batches_[static_cast<std::size_t>(number)];
  const Seen now{header.end_offset(), number, is_compacted ? 0 : header.crc, header.leader_epoch};
  const auto [known, is_new] = partitions_[id].seen.emplace(header.base_offset, now);
  if (!is_new && known->second != now) {
    violated_(fmt::format("I8: {} batch {} of epoch {} was read, and now batch {} of epoch {}",
                          where, known->second.number, known->second.epoch.value(), number,
                          header.leader_epoch.value()));
  }
  if (batch.seen != kNoOffset && batch.seen != header.base_offset && !may_come_again(batch))
    violated_(fmt::format("I9: batch {} is twice in the log: at offset {} and in {}", number,
                          batch.seen.value(), where));
  batch.seen = header.base_offset;
  if (batch.acked != kNoOffset && batch.acked != header.base_offset)
    violated_(fmt::format("I1: batch {} was acknowledged at offset {} and is in {}", number,
                          batch.acked.value(), where));
  if (batch.is_refused)
    violated_(fmt::format("I9: batch {} was refused for good and is in {}", number, where));
}

void ClusterOracle::allow_start(const TopicPartitionId& id, Offset offset) {
  auto& start_max = partitions_[id].start_max;
  start_max = std::max(start_max, offset);
}

void ClusterOracle::on_deleted(const TopicPartitionId& id, Offset upto) {
  auto& deleted = partitions_[id].deleted;
  deleted = std::max(deleted, upto);
}

void ClusterOracle::on_start_told(const TopicPartitionId& id, NodeId leader, LeaderEpoch epoch,
                                  Offset start) {
  const Offset deleted = partitions_[id].deleted;
  if (start >= deleted || !leads(id, leader, epoch)) return;
  violated_(fmt::format(
      "I7: records of partition {} below offset {} were deleted, and node {} "
      "says in epoch {} that the log begins at {}",
      id.partition.value(), deleted.value(), leader.value(), epoch.value(), start.value()));
}

void ClusterOracle::on_not_found(const TopicPartitionId& id, NodeId leader, LeaderEpoch epoch,
                                 Offset read) {
  const auto& facts = partitions_[id];
  if (facts.is_compacted || read < facts.start_max || !leads(id, leader, epoch)) return;
  violated_(
      fmt::format("I8: the record at offset {} of partition {} was read, and node {} does not "
                  "find it by its time in epoch {}",
                  read.value(), id.partition.value(), leader.value(), epoch.value()));
}

void ClusterOracle::on_image(const controller::MetadataImage& before,
                             const controller::MetadataImage& after) {
  for (const auto* topic : after.topics()) {
    const auto* old = before.topic(topic->id);
    if (old == topic) continue;
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const TopicPartitionId id{topic->id, PartitionIndex(static_cast<std::int32_t>(i))};
      const auto& state = topic->partitions[i];
      auto& min_isr = partitions_[id].min_isr;
      min_isr = std::min(min_isr, state.min_isr);
      partitions_[id].leader = {state.leader, state.leader_epoch};
      if (old != nullptr) check_partition(id, old->partitions[i], state);
    }
  }
}

void ClusterOracle::check_partition(const TopicPartitionId& id, const controller::Partition& before,
                                    const controller::Partition& after) {
  const auto says = [&](std::string_view what) {
    violated_(fmt::format("{}: partition {}, leader {} in epoch {}, then {} in epoch {}", what,
                          id.partition.value(), before.leader.value(), before.leader_epoch.value(),
                          after.leader.value(), after.leader_epoch.value()));
  };
  if (after.leader_epoch < before.leader_epoch) says("I2: the leader epoch fell");
  check_move(before, after, says);
  if (after.leader == before.leader || after.leader == kNoNode) return;
  ++leader_changes_;
  // A leader from outside the ISR was down, and may have missed a DeleteRecords.
  if (!contains(before.isr, after.leader)) partitions_[id].deleted = Offset(0);
  if (after.leader_epoch == before.leader_epoch) says("I2: two leaders in one epoch");
  if (partitions_[id].is_unclean) return;
  // A replica that joins the ISR with the record that completes a reassignment also has every
  // committed record: the leader has waited for it since it proposed that change.
  const bool has_joined = controller::is_reassigning(before) &&
                          !controller::is_reassigning(after) &&
                          contains(before.replicas, after.leader);
  if (!contains(before.isr, after.leader) && !contains(before.elr, after.leader) && !has_joined)
    says("I6: the leader was neither in the ISR nor eligible");
}

/// Replicas are removed only when all remaining ones are in sync, or the reassignment is cancelled.
void ClusterOracle::check_move(const controller::Partition& before,
                               const controller::Partition& after,
                               const std::function<void(std::string_view)>& says) {
  if (after.leader != kNoNode && !contains(after.replicas, after.leader))
    says("I11: the leader has no replica");
  const bool leaves = std::any_of(before.replicas.begin(), before.replicas.end(),
                                  [&](NodeId id) { return !contains(after.replicas, id); });
  const std::vector<NodeId> now = after.replicas;
  if (!leaves || now == controller::original_replicas(before)) return;
  if (!std::all_of(now.begin(), now.end(), [&](NodeId id) { return contains(after.isr, id); }))
    says("I11: replicas left before all others were in sync");
}

void ClusterOracle::on_durable(NodeId node, const TopicPartitionId& id, Offset end) {
  auto& durable = partitions_[id].durable.try_emplace(node, Offset(0)).first->second;
  durable = std::max(durable, end);
}

void ClusterOracle::on_truncated(NodeId node, const TopicPartitionId& id, Offset end) {
  partitions_[id].durable[node] = end;
}

void ClusterOracle::on_leads(const TopicPartitionId& id, LeaderEpoch epoch, NodeId node,
                             std::uint64_t life) {
  const std::pair self(node, life);
  const auto& leader = partitions_[id].leaders.emplace(epoch, self).first->second;
  if (leader != self) {
    violated_(
        fmt::format("I3: partition {} has two leaders in epoch {}: life {} of node {} and "
                    "life {} of node {}",
                    id.partition.value(), epoch.value(), leader.second, leader.first.value(), life,
                    node.value()));
  }
}

bool ClusterOracle::leads(const TopicPartitionId& id, NodeId node, LeaderEpoch epoch) const {
  return partitions_.at(id).leader == std::pair(node, epoch);
}

std::int32_t ClusterOracle::min_isr() const {
  std::int32_t least = INT32_MAX;
  for (const auto& [id, facts] : partitions_) least = std::min(least, facts.min_isr);
  return least;
}

void ClusterOracle::check_all(const TopicPartitionId& id, Offset start,
                              const std::map<Offset, BatchNumber>& read) {
  const auto& facts = partitions_[id];
  if (start > facts.start_max) {
    violated_(
        fmt::format("I7: partition {} begins at offset {}, and only what lies below {} may go",
                    id.partition.value(), start.value(), facts.start_max.value()));
  }
  if (facts.is_compacted) return check_order(read);
  const auto expect = [&](BatchNumber number, Offset offset, std::string_view what) {
    const auto found = read.find(offset);
    if (offset + batch(number).records <= start) return;
    if (found != read.end() && found->second == number) return;
    violated_(
        fmt::format("I1: batch {} was {} at offset {} of partition {} and is not there any "
                    "more; the log has [{}, {})",
                    number, what, offset.value(), id.partition.value(), start.value(),
                    read.empty() ? -1 : read.rbegin()->first.value()));
  };
  for (std::size_t i = 0; i < batches_.size(); ++i) {
    const Batch& each = batches_[i];
    if (each.id != id) continue;
    const auto number = static_cast<BatchNumber>(i);
    if (each.acked != kNoOffset) expect(number, each.acked, "acknowledged");
    if (each.seen != kNoOffset) expect(number, each.seen, "read");
  }
  check_order(read);
}

void ClusterOracle::check_order(const std::map<Offset, BatchNumber>& read) const {
  std::map<int, BatchNumber> last;
  for (const auto& [offset, number] : read) {
    if (batch(number).producer == kNoOrder) continue;
    const auto [before, is_first] = last.emplace(batch(number).producer, number);
    if (!is_first && before->second >= number)
      violated_(
          fmt::format("I1: producer {} sent batch {} before {}; the log has them the other way",
                      batch(number).producer, number, before->second));
    before->second = number;
  }
}

void ClusterOracle::check_keys(const TopicPartitionId& id, Offset start,
                               const std::map<std::int64_t, Offset>& last) const {
  struct Acked {
    Offset offset;
    bool is_deletion;
  };
  std::map<std::int64_t, Acked> wanted;
  for (std::size_t i = 0; i < batches_.size(); ++i) {
    const Batch& each = batches_[i];
    if (each.id != id || each.acked == kNoOffset) continue;
    const auto number = static_cast<BatchNumber>(i);
    for (std::int32_t place = 0; place < each.records; ++place) {
      const Acked record{each.acked + place, is_deletion(each.producer, number, place)};
      const auto [known, is_new] = wanted.emplace(key_of(number, place), record);
      if (!is_new && known->second.offset < record.offset) known->second = record;
    }
  }
  for (const auto& [key, record] : wanted) {
    const auto found = last.find(key);
    const Offset at = found == last.end() ? kNoOffset : found->second;
    const bool may_be_gone = record.is_deletion || record.offset < start;
    if (at >= record.offset || (at == kNoOffset && may_be_gone)) continue;
    violated_(
        fmt::format("I12: the last record of key {} in partition {} is the {} at offset {}, "
                    "and a reader finds {}",
                    key, id.partition.value(), record.is_deletion ? "deletion" : "value",
                    record.offset.value(), at.value()));
  }
}

}  // namespace millrace::sim
