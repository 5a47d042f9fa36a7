#include "broker/partition/leader_replication.h"

#include <algorithm>
#include <vector>

#include "broker/planted.h"
#include "broker/replication/batches_checksum.h"
#include "broker/replication/divergence.h"
#include "controller/metadata/leadership.h"

namespace millrace::broker {

namespace {

/// Returns the bytes of `chain` as one contiguous view. If the chain has several pieces, they are
/// copied into `copy`, and the view points there.
ByteView contiguous(const BytesChain& chain, std::vector<std::uint8_t>& copy) {
  if (chain.pieces().size() == 1) return chain.pieces().front().view();
  copy = chain.flatten();
  return copy;
}

/// compare_logs() assumes that the follower deletes what lies below the leader's log. Here those
/// records stay visible, so a follower whose last epoch the leader cannot check has to restart.
Attachment compare_with_tiered_log(const storage::Log& log, const controller::TierState& tier,
                                   const LogExtent& follower) {
  std::vector<storage::EpochEntry> entries = log.epochs().entries();
  if (log.log_start() == tier.end) entries.insert(entries.begin(), {tier.last_epoch, tier.end - 1});
  if (follower.last_epoch != kNoLeaderEpoch && !entries.empty() &&
      follower.last_epoch < entries.front().epoch)
    return {AttachOutcome::kReset, log.log_start()};
  return compare_logs(storage::LeaderEpochCache::from(std::move(entries)), log.log_start(),
                      log.log_end(), follower);
}

}  // namespace

void LeaderReplication::attach(NodeId follower, const AttachRequest& request,
                               AttachResponse& response) {
  const storage::Log& log = *replica_.log;
  const LogExtent extent{request.log_start, request.log_end, request.last_epoch};
  const Attachment attachment =
      replica_.has_remote_records()
          ? compare_with_tiered_log(log, *replica_.tier.state, extent)
          : compare_logs(log.epochs(), first_offset_to_send(), log.log_end(), extent);
  response.outcome = attachment.outcome;
  response.offset = attachment.offset;
  response.epoch = attachment.epoch;
  if (response.outcome == AttachOutcome::kReset)
    response.markers_before = replica_.markers_before(response.offset);
  if (response.outcome != AttachOutcome::kStart) return;
  if (is_superseded(replica_.context.brokers, follower, request.broker_epoch) ||
      !followers_.attach(follower, request, log.written_end(), replica_.context.now.mono,
                         log.compactor().state().marks.purged_end)) {
    response.outcome = AttachOutcome::kNotHere;
    return;
  }
  if (planted(Bug::kIdleEndsNotTold)) return;
  // The follower needs the high watermark and the log start even if no more records are appended.
  last_offsets_ = {kNoOffset, kNoOffset};
}

std::optional<storage::ReadPlan> LeaderReplication::plan_send(NodeId follower,
                                                              std::size_t bytes_max) {
  if (!replica_.has_usable_log()) return std::nullopt;
  storage::Log& log = *replica_.log;
  const auto found = followers_.sessions().find(follower);
  if (found == followers_.sessions().end()) return std::nullopt;
  const FollowerProgress& progress = found->second;
  if (!progress.needs_records(log.written_end())) return std::nullopt;
  bool has_missed_tombstones = progress.has_missed_tombstones(log.compactor().state().marks);
  if (planted(Bug::kDeletionsNotMissed)) has_missed_tombstones = false;
  if (progress.next() < first_offset_to_send() || has_missed_tombstones) {
    reset_follower(follower, first_offset_to_send());
    return std::nullopt;
  }
  auto plan =
      log.plan_read(std::max(progress.next(), log.log_start()), log.written_end(), bytes_max);
  return plan ? std::move(*plan) : std::nullopt;  // nothing is sent from corruption on
}

/// Returns the offset at which a follower with an empty log starts, normally the log start offset.
/// DeleteRecords may set the log start offset inside a batch, and the follower needs the whole
/// batch. In that case the result is the batch's base offset, once a read has revealed it.
Offset LeaderReplication::first_offset_to_send() const {
  const Offset start = replica_.log->log_start();
  const auto& batch = replica_.first_batch;
  return batch && batch->log_start == start ? batch->base : start;
}

void LeaderReplication::reset_follower(NodeId follower, Offset to) {
  FollowerProgress& progress = followers_.sessions().at(follower);
  replica_.context.send_to_node(
      follower,
      AttachResponse{replica_.id, replica_.leadership.leader_epoch, progress.number(),
                     AttachOutcome::kReset, to, kNoLeaderEpoch, replica_.markers_before(to)});
  progress.detach();
}

ReplicaData LeaderReplication::empty_data_for(NodeId follower,
                                              const FollowerProgress& progress) const {
  return {replica_.id,
          replica_.leadership.leader_epoch,
          progress.number(),
          progress.next(),
          replica_.high_watermark,
          replica_.log_start(),
          followers_.class_of(follower),
          0,
          {}};
}

bool LeaderReplication::send_records(NodeId follower, const storage::ReadResult& read) {
  const storage::Log& log = *replica_.log;
  FollowerProgress& progress = followers_.sessions().at(follower);
  std::vector<std::uint8_t> copy;
  const ByteView batches = contiguous(read.bytes, copy);
  const Offset base(load_be<std::int64_t>(batches.data()));
  if (base < progress.next()) {
    if (base < log.log_start()) replica_.first_batch = {log.log_start(), base};
    reset_follower(follower, base);
    return false;
  }
  ReplicaData data = empty_data_for(follower, progress);
  data.checksum = batches_checksum(replica_.id, batches);
  data.batches = read.bytes;
  data.compaction = log.compactor().state().marks;
  replica_.context.send_to_node(follower, std::move(data));
  progress.on_sent(read.next, replica_.high_watermark, replica_.log_start());
  return true;
}

LeaderReplication::OffsetChange LeaderReplication::take_offset_change() {
  if (!replica_.log || replica_.leadership.replicas.size() < 2) return OffsetChange::kNone;
  const auto before = std::exchange(last_offsets_, {replica_.log_start(), replica_.high_watermark});
  if (before.first != last_offsets_.first) return OffsetChange::kLogStartOrFollowers;
  return before == last_offsets_ ? OffsetChange::kNone : OffsetChange::kOnlyHighWatermark;
}

void LeaderReplication::send_offsets(Recipients recipients) {
  if (!replica_.has_usable_log()) return;
  const Offset log_start = replica_.log_start();
  for (auto& [follower, progress] : followers_.sessions()) {
    if (recipients == Recipients::kWithConsumers && !progress.has_consumers()) continue;
    if (!progress.needs_offsets(replica_.high_watermark, log_start)) continue;
    replica_.context.send_to_node(follower, empty_data_for(follower, progress));
    progress.on_sent(progress.next(), replica_.high_watermark, log_start);
  }
}

std::optional<controller::IsrChange> LeaderReplication::propose_isr(bool has_corruption) {
  if (!replica_.has_usable_log() || replica_.leadership.replicas.size() < 2) return std::nullopt;
  const PartitionContext& context = replica_.context;
  // After a crash, the high watermark may be below a tier's start, and no follower deletes above
  // it.
  const Offset log_start = std::min(replica_.log_start(), replica_.high_watermark);
  const LeaderLogState ends{replica_.log->written_end(), replica_.high_watermark,
                            replica_.epoch_start, log_start, has_corruption};
  // The controller is about to elect one of the followers that this leader cannot reach. Without
  // them in the ISR, the partition would accept no writes until the cut ends.
  constexpr Duration kReplacementTime = std::chrono::seconds(10);
  IsrLimits limits = context.isr_limits;
  if (controller::is_cut_off_from_isr(replica_.leadership.replicas, replica_.leadership.isr,
                                      replica_.leadership.min_insync_replicas,
                                      context.lease.unreachable))
    limits.lag_max =
        std::min(limits.lag_max, Duration::max() - kReplacementTime) + kReplacementTime;
  return followers_.propose(replica_.id, ends, context.brokers, limits, context.now.mono);
}

Offset LeaderReplication::tombstone_limit() const {
  Offset limit = replica_.log->log_end();
  for (const auto& [follower, progress] : followers_.sessions()) {
    if (progress.is_attached()) limit = std::min(limit, progress.next());
  }
  return limit;
}

}  // namespace millrace::broker
