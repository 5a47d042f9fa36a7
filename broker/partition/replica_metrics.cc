#include "broker/partition/replica_metrics.h"

#include <algorithm>

#include "storage/tier/tier_retention.h"

namespace millrace::broker {

namespace {

storage::RecordForecast forecast_in_either_tier(const LocalReplica& replica, Offset offset,
                                                const storage::ForecastConditions& conditions) {
  const storage::Log& log = *replica.log;
  if (offset >= log.log_start())
    return storage::forecast_record(log.segments(), log.config(), offset, conditions);
  return storage::forecast_summarized_record(replica.tier.summaries_with(log), log.config(), offset,
                                             conditions);
}

/// Local retention limits the log only while the uploads keep up.
double steady_local_bytes(const LocalReplica& replica, double bytes_per_second) {
  const storage::Log& log = *replica.log;
  const double total = storage::steady_log_bytes(log.config(), bytes_per_second);
  if (!replica.tier.state ||
      log.segments().number_of(replica.tier.state->end) + 2 < log.segments().size())
    return total;
  const storage::LogConfig local{.segment_bytes = log.config().segment_bytes,
                                 .segment_ms = log.config().segment_ms,
                                 .retention_ms = log.config().tier.local_retention_ms,
                                 .retention_bytes = log.config().tier.local_retention_bytes};
  return std::min(total, storage::steady_log_bytes(local, bytes_per_second));
}

TierStats tier_stats(const LocalReplica& replica) {
  const ReplicaTier& tier = replica.tier;
  TierStats stats{replica.log->log_start(), tier.state->end};
  for (const storage::SegmentSummary& each : tier.summaries) stats.uploaded_bytes += each.bytes;
  if (!tier.pending_since) return stats;
  stats.pending_bytes =
      storage::estimated_bytes(*replica.log, tier.state->end, replica.last_stable_offset());
  stats.pending_time = replica.context.now.mono - *tier.pending_since;
  return stats;
}

RetentionStats retention_stats(const LocalReplica& replica, double bytes_per_second) {
  const storage::LogConfig& config = replica.log->config();
  return {.oldest = forecast_in_either_tier(replica, replica.log_start(), {}).written_by,
          .limit_ms = config.delete_by_retention ? config.retention_ms : -1,
          .limit_bytes = config.delete_by_retention ? config.retention_bytes : -1,
          .bytes_per_second = bytes_per_second,
          .steady_bytes = steady_local_bytes(replica, bytes_per_second)};
}

}  // namespace

std::optional<OpenTransaction> oldest_transaction(const LocalReplica& replica) {
  if (!replica.log) return std::nullopt;
  const storage::ProducerState& producers = replica.log->producers();
  if (producers.open_transactions().empty()) return std::nullopt;
  const auto& [first_offset, producer] = *producers.open_transactions().begin();
  return OpenTransaction{producer, first_offset, producers.find(producer)->open_since};
}

void ReplicaMetrics::measure_write_rate() {
  // A replica that catches up writes faster than the producers do.
  if (!replica_.is_in_isr()) write_rate_ = RecentRate(kWriteRateMemory);
  if (replica_.log)
    write_rate_.observe(static_cast<double>(replica_.log->appended_bytes()),
                        replica_.context.now.mono);
}

/// An idle replica is not measured, and any other has been within the last two seconds.
double ReplicaMetrics::write_rate() const {
  return write_rate_.per_second_at(replica_.context.now.mono - std::chrono::seconds(2));
}

LagResponse ReplicaMetrics::lag(const LagRequest& request, Offset retention_groups_end) const {
  const storage::ForecastConditions conditions{replica_.context.now.wall, write_rate(),
                                               retention_groups_end};
  LagResponse response{replica_.id,          replica_.leadership.leader_epoch, request.session,
                       replica_.log_start(), replica_.high_watermark,          {}};
  response.unread.reserve(request.committed.size());
  for (const Offset committed : request.committed) {
    const Offset next_record = replica_.skip_markers(committed);
    const Offset first = replica_.skip_markers(std::max(next_record, response.log_start));
    const auto forecast = first < replica_.high_watermark
                              ? forecast_in_either_tier(replica_, first, conditions)
                              : storage::RecordForecast();
    response.unread.push_back({committed, forecast, next_record - committed});
  }
  return response;
}

PartitionStats ReplicaMetrics::stats() const {
  PartitionStats stats;
  stats.topic = replica_.topic;
  stats.id = replica_.id;
  stats.high_watermark = replica_.high_watermark;
  if (replica_.log) {
    stats.log_start = replica_.log_start();
    if (replica_.tier.state) stats.tier = tier_stats(replica_);
    stats.log_end = replica_.log->log_end();
    stats.bytes = replica_.log->segments().bytes();
    stats.segments = replica_.log->segments().size();
    stats.markers_at_end = replica_.markers_before(replica_.high_watermark);
    stats.retention = retention_stats(replica_, write_rate());
  }
  stats.is_leader = replica_.is_leader();
  stats.leader_epoch = replica_.leadership.leader_epoch;
  stats.is_in_sync = replica_.is_in_isr();
  stats.is_offline = replica_.is_reported_offline();
  stats.replica_count = replica_.leadership.replicas.size();
  stats.isr_count = replica_.leadership.isr.size();
  stats.min_insync_replicas = replica_.leadership.min_insync_replicas;
  stats.last_stable_offset = replica_.last_stable_offset();
  stats.oldest_transaction = oldest_transaction(replica_);
  return stats;
}

}  // namespace millrace::broker
