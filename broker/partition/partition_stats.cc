#include <algorithm>

#include "broker/partition/partition.h"

/// What a partition tells of itself for metrics.
namespace millrace::broker {
namespace {

RetentionStats retention_stats(const storage::Log& log, double bytes_per_second) {
  const storage::LogConfig& config = log.config();
  return {
      .oldest = storage::forecast_record(log.segments(), config, log.log_start(), {}).written_by,
      .limit_ms = config.delete_by_retention ? config.retention_ms : -1,
      .limit_bytes = config.delete_by_retention ? config.retention_bytes : -1,
      .bytes_per_second = bytes_per_second,
      .steady_bytes = storage::steady_log_bytes(config, bytes_per_second)};
}

}  // namespace

void Partition::on_replica(NodeId from, const LagRequest& ask, Now now, ShardOutput& outbox) {
  if (!check_leader(kNoLeaderEpoch) || !knows_end()) return;
  const storage::LogConfig& config = log_->config();
  const storage::ForecastConditions conditions{now.wall, write_rate_.per_second(),
                                               read_end_of_groups(now.mono)};
  LagResponse answer{id_, role_.leader_epoch, ask.session, log_->log_start(), high_watermark_, {}};
  answer.unread.reserve(ask.committed.size());
  for (const Offset committed : ask.committed) {
    const Offset next_record = skip_markers(committed);
    const Offset first = skip_markers(std::max(next_record, answer.log_start));
    answer.unread.push_back(
        {committed,
         first < high_watermark_
             ? storage::forecast_record(log_->segments(), config, first, conditions)
             : storage::RecordForecast(),
         next_record - committed});
  }
  outbox.replica_messages.emplace_back(from, std::move(answer));
}

void Partition::measure_write_rate(MonotonicTime now) {
  // A replica that catches up writes faster than its producers do.
  if (!contains(role_.isr, self_)) write_rate_ = RecentRate(kWriteRateMemory);
  if (log_) write_rate_.observe(static_cast<double>(log_->appended_bytes()), now);
}

PartitionStats Partition::stats() const {
  PartitionStats stats;
  stats.topic = topic_;
  stats.id = id_;
  stats.high_watermark = high_watermark_;
  if (log_) {
    stats.log_start = log_->log_start();
    stats.log_end = log_->log_end();
    stats.bytes = log_->bytes();
    stats.segments = log_->segment_count();
    stats.markers_at_end = markers_before(high_watermark_);
    stats.retention = retention_stats(*log_, write_rate_.per_second());
  }
  stats.is_leader = is_leader();
  stats.is_in_sync = contains(role_.isr, self_);
  stats.is_offline = is_offline();
  stats.replica_count = role_.replicas.size();
  stats.isr_count = role_.isr.size();
  stats.min_insync_replicas = role_.min_insync_replicas;
  stats.compaction = compaction_stats();
  stats.last_stable_offset = last_stable_offset();
  stats.oldest_transaction = oldest_transaction();
  stats.scrub = scrub_stats();
  return stats;
}

}  // namespace millrace::broker
