#include "tests/sim/cluster/mirror/mirror_oracle.h"

#include <fmt/format.h>

#include <algorithm>

#include "proto/kafka/records/transaction_marker.h"

namespace millrace::sim {

using controller::MirrorState;

void MirrorOracle::violate(const char* invariant, std::size_t partition, Offset offset,
                           const char* what) const {
  oracle_.violate(fmt::format("{}: {}-{} at offset {}: {}", invariant, kMirroredTopic, partition,
                              offset.value(), what));
}

void MirrorOracle::on_written(std::size_t partition, const SourcePartition::Batch& batch) {
  History& history = histories_.at(partition);
  if (const auto marker = kafka::read_marker(batch.header, batch.bytes.view())) {
    for (auto& [offset, written] : history.written) {
      if (written.header.producer_id != marker->producer.id || written.is_lost) continue;
      if (!std::exchange(written.is_decided, true) && marker->is_commit)
        written.commit_marker = batch.header.base_offset;
    }
  }
  history.written.emplace(batch.header.base_offset,
                          Written{batch.header, false, history.lost_from.has_value()});
}

void MirrorOracle::on_lost(std::size_t partition, Offset offset) {
  History& history = histories_.at(partition);
  history.lost_from = offset;
  for (auto& [base, written] : history.written) written.is_lost = base >= offset;
}

void MirrorOracle::on_deleted(std::size_t partition, Offset start) {
  histories_.at(partition).start_max = std::max(histories_.at(partition).start_max, start);
}

bool MirrorOracle::has_diverged() const {
  return std::ranges::any_of(histories_,
                             [](const History& each) { return each.lost_from.has_value(); });
}

void MirrorOracle::on_image(const controller::MetadataImage& image) {
  const controller::Topic* const topic = image.topic(std::string_view(kMirroredTopic));
  if (topic == nullptr || !topic->mirrored) return;
  const controller::MirroredTopic& now = *topic->mirrored;
  const bool is_new_attempt = state_ && state_->attempt != now.attempt;
  const bool is_proven = state_ && state_->state == MirrorState::kPromoting && !now.is_read_only();
  was_forced_ = was_forced_ || now.state == MirrorState::kForcing;
  if (now.state == MirrorState::kFailed && !has_diverged())
    oracle_.violate("X3: the topic has failed although the source has one history: " + now.reason);
  for (std::size_t i = 0; i < kMirroredPartitions; ++i) {
    History& history = histories_.at(i);
    history.leader_epoch = topic->partitions[i].leader_epoch;
    if (is_new_attempt)
      history.end_at_command = source_.topics.at(kMirroredTopic).partitions.at(i).end;
    const Offset kept_end =
        std::min(history.end_at_command, history.lost_from.value_or(Offset(INT64_MAX)));
    if (is_proven && now.partitions[i].sealed_end < kept_end)
      violate("X5", i, now.partitions[i].sealed_end, "the source had more before the command");
  }
  state_ = now;
}

const MirrorOracle::Written* MirrorOracle::original_of(std::size_t partition,
                                                       const kafka::BatchHeader& copy) const {
  const auto [first, end] = histories_.at(partition).written.equal_range(copy.base_offset);
  for (auto each = first; each != end; ++each) {
    kafka::BatchHeader original = each->second.header;
    original.leader_epoch = copy.leader_epoch;
    if (original == copy) return &each->second;
    // Compaction here removes the part of a batch that is below the log start offset.
    const bool is_trimmed = copy.base_offset < histories_.at(partition).start_max &&
                            copy.record_count < original.record_count;
    if (is_trimmed && copy.end_offset() == original.end_offset() &&
        copy.producer_id == original.producer_id && copy.max_timestamp == original.max_timestamp)
      return &each->second;
  }
  return nullptr;
}

void MirrorOracle::check_replica(const broker::PartitionStats& stats,
                                 const std::vector<StoredAt>& stored) {
  const auto partition = static_cast<std::size_t>(stats.id.partition.value());
  const History& history = histories_.at(partition);
  if (stats.log_start > history.start_max)
    violate("X9", partition, stats.log_start, "the log starts above the source's");
  if (stored.empty()) return;
  // A follower may receive a high watermark before it has written the records below it.
  Offset end = std::min(stats.high_watermark, stored.back().header.end_offset());
  if (is_promoted()) end = std::min(end, state_->partitions.at(partition).sealed_end);
  std::set<Offset> copied;
  bool has_lost_batch = false;
  Offset copies_end = stats.log_start;
  for (const auto& [file, position, header] : stored) {
    if (header.record_count == 0 || header.end_offset() <= stats.log_start ||
        header.base_offset >= end)
      continue;
    const Written* const original = original_of(partition, header);
    if (original == nullptr && header.is_control() && was_forced_) continue;
    if (original == nullptr)
      return violate(header.is_control() ? "X4" : "X1", partition, header.base_offset,
                     "the source never had this batch");
    if (header.leader_epoch > history.leader_epoch)
      violate("X1", partition, header.base_offset, "the batch has no leader epoch of this cluster");
    if (has_lost_batch && original->follows_loss)
      violate("X3", partition, header.base_offset, "two histories are joined");
    has_lost_batch = has_lost_batch || original->is_lost;
    copied.insert(header.base_offset);
    copies_end = header.end_offset();
  }
  check_complete(partition, local_start_of(stats), was_forced_ ? copies_end : end, copied);
}

void MirrorOracle::check_complete(std::size_t partition, Offset start, Offset end,
                                  const std::set<Offset>& copied) const {
  const ScriptedSource::Topic& topic = source_.topics.at(kMirroredTopic);
  const bool is_compacted = topic.configs.at("cleanup.policy") != "delete";
  end = std::min(end, histories_.at(partition).lost_from.value_or(end));
  for (const auto& [header, bytes] : topic.partitions.at(partition).batches) {
    // Compaction here removes aborted records and old markers.
    if (header.record_count == 0 || (is_compacted && header.is_transactional())) continue;
    if (header.end_offset() > start && header.end_offset() <= end &&
        !copied.contains(header.base_offset))
      violate("X2", partition, header.base_offset, "the source keeps a batch that the copy lacks");
  }
}

void MirrorOracle::on_read_committed(std::size_t partition,
                                     const kafka::BatchHeader& header) const {
  const Written* const original = original_of(partition, header);
  if (original == nullptr || !header.is_transactional() || has_diverged()) return;
  if (original->commit_marker == kNoOffset ||
      original->commit_marker >= state_->partitions.at(partition).sealed_end)
    violate("X6", partition, header.base_offset,
            "read_committed sees records that are not committed");
}

void MirrorOracle::on_copied_offset(std::size_t partition, Offset offset) const {
  if (is_promoted() && offset > state_->partitions.at(partition).sealed_end)
    violate("X7", partition, offset, "a copied offset of a group is beyond the copies");
}

}  // namespace millrace::sim
