#include "broker/mirror/copied_log.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/mirror/mirror_limits.h"
#include "broker/mirror/source_batches.h"
#include "broker/planted.h"
#include "proto/kafka/records/transaction_marker.h"
#include "storage/tier/tier_retention.h"

namespace millrace::broker {

const LocalReplica* CopiedLog::replica() const {
  const auto found = context_.partitions.find(id_);
  if (found == context_.partitions.end()) return nullptr;
  const LocalReplica& local = found->second->replica();
  const bool leads = local.is_leader() && local.leadership.leader_epoch == epoch_;
  return leads && local.has_usable_log() && !local.must_restart_to_lead() ? &local : nullptr;
}

void CopiedLog::maybe_open() {
  if (is_open() || is_reading_ || uncommitted_bytes_ > 0) return;
  const LocalReplica* const local = replica();
  if (local == nullptr || local->high_watermark != local->log->log_end()) return;
  last_batch_.reset();
  read_error_.reset();
  if (local->log_start() < local->log->log_end())
    return read_batch_at(local->log->log_end() - 1, kLastBatchSearchMax);
  end_ = local->log->log_end();
}

void CopiedLog::read_batch_at(Offset offset, int batches_left) {
  is_reading_ = true;
  ShardFetchRequest request;
  request.reply_to = requests_.expect<ShardFetchResponse>(
      [this, offset, batches_left](const ShardFetchResponse& response) {
        on_read(response.parts.at(0), offset, batches_left);
      });
  request.parts.push_back({0, id_, epoch_, kNoLeaderEpoch, offset, 1});
  request.max_bytes = 1;
  request.first_batch_bytes_max = INT32_MAX;
  context_.shard.output.send(context_.shard.index, std::move(request));
}

void CopiedLog::on_read(const PartitionFetchResult& read, Offset offset, int batches_left) {
  is_reading_ = false;
  if (!read.is_loading) read_error_ = read.error;
  const LocalReplica* const local = replica();
  if (read.error || local == nullptr) return;
  if (!read.records.empty()) {
    const kafka::BatchHeader header =
        kafka::read_batch_header(read.records.pieces().front().view());
    // Compaction may have removed the batch at `offset`; the read then returns a later one.
    const bool may_look_further =
        batches_left > 0 && header.base_offset <= offset && header.base_offset > read.log_start;
    if (header.record_count > 0) {
      last_batch_ = header;
    } else if (may_look_further) {
      return read_batch_at(header.base_offset - 1, batches_left - 1);
    }
  }
  end_ = local->log->log_end();
}

bool CopiedLog::has_room() const {
  return uncommitted_bytes_ < kUncommittedCopyBytesPerPartitionMax && !awaits_uploads();
}

/// The source may be larger than the disk, and faster than the bucket.
bool CopiedLog::awaits_uploads() const {
  constexpr std::uint64_t kWaitingObjectsMax = 32;
  const LocalReplica* const local = replica();
  if (local == nullptr || !local->tier.state || !context_.shard.config.tier) return false;
  return local->log->config().tier.has_local_retention() &&
         storage::estimated_bytes(*local->log, local->tier.state->end,
                                  local->last_stable_offset()) >
             kWaitingObjectsMax * context_.shard.config.tier->object_bytes;
}

bool CopiedLog::is_committed() const {
  const LocalReplica* const local = replica();
  return local != nullptr && uncommitted_bytes_ == 0 && end_ == local->high_watermark;
}

Status CopiedLog::append(std::span<const kafka::BatchView> batches, Offset end, OnAppended done) {
  ASSIGN_OR_RETURN(SharedBytes copies, build_copies(batches, this->end(), end, epoch_,
                                                    *context_.shard.config.read_memory));
  const std::size_t bytes = copies.size();
  uncommitted_bytes_ += bytes;
  context_.uncommitted_bytes += bytes;
  end_ = end;
  for (const kafka::BatchView& batch : batches) {
    if (batch.header.record_count > 0) last_batch_ = batch.header;
  }
  const ReplyAddress reply_to = requests_.expect<AppendResponse>(
      [this, bytes, done = std::move(done)](const AppendResponse& response) {
        const std::uint64_t stuck = std::min<std::uint64_t>(bytes, stuck_bytes_);
        stuck_bytes_ -= stuck;
        uncommitted_bytes_ -= bytes;
        context_.uncommitted_bytes -= bytes - stuck;
        if (!response.error) return done(bytes);
        if (!planted(Bug::kCopyAppendedAfterRefusedOne)) end_.reset();
        done(fail(*response.error));
      });
  context_.shard.output.send(context_.shard.index,
                             AppendCopiesRequest{reply_to, id_, epoch_, std::move(copies)});
  return {};
}

void CopiedLog::maybe_release_stuck_bytes() {
  if (uncommitted_bytes_ == stuck_bytes_) return;
  const LocalReplica* const local = replica();
  if (local == nullptr ||
      std::cmp_greater_equal(local->leadership.isr.size(), local->leadership.min_insync_replicas))
    return;
  context_.uncommitted_bytes -=
      uncommitted_bytes_ - std::exchange(stuck_bytes_, uncommitted_bytes_);
}

bool CopiedLog::abort_open_transactions() {
  const storage::ProducerState& producers = replica()->log->producers();
  std::vector<std::vector<std::uint8_t>> markers;
  Offset next = end();
  for (const auto& [first_offset, producer] : producers.open_transactions()) {
    const storage::ProducerEntry& entry = *producers.find(producer);
    const SharedBytes marker = kafka::build_marker(
        {{producer, entry.epoch}, false, std::max(entry.coordinator_epoch, LeaderEpoch(0))},
        context_.shard.now.wall);
    store_be(markers.emplace_back(marker.view().begin(), marker.view().end()).data(), next.value());
    ++next;
  }
  std::vector<kafka::BatchView> batches;
  batches.reserve(markers.size());
  for (const auto& marker : markers) batches.push_back({kafka::read_batch_header(marker), marker});
  return !batches.empty() && append(batches, next, [](const auto& /*result*/) {}).has_value();
}

void CopiedLog::advance_start(Offset offset) {
  if (is_advancing_start_ || offset == kNoOffset) return;
  const LocalReplica* const local = replica();
  if (local == nullptr) return;
  offset = std::min(offset, local->high_watermark);
  if (offset <= local->log_start()) return;
  is_advancing_start_ = true;
  const ReplyAddress reply_to = requests_.expect<AdvanceLogStartResponse>(
      [this](const AdvanceLogStartResponse& /*response*/) { is_advancing_start_ = false; });
  context_.shard.output.send(
      context_.shard.index,
      AdvanceLogStartRequest{reply_to, 0, id_, offset, context_.now() + kCopyRetryMax, true});
}

}  // namespace millrace::broker
