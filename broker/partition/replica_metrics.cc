#include "broker/partition/replica_metrics.h"

#include <algorithm>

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
  const storage::Log& log = *replica_.log;
  const storage::ForecastConditions conditions{replica_.context.now.wall, write_rate(),
                                               retention_groups_end};
  LagResponse response{replica_.id,     replica_.leadership.leader_epoch, request.session,
                       log.log_start(), replica_.high_watermark,          {}};
  response.unread.reserve(request.committed.size());
  for (const Offset committed : request.committed) {
    const Offset next_record = replica_.skip_markers(committed);
    const Offset first = replica_.skip_markers(std::max(next_record, response.log_start));
    const auto forecast =
        first < replica_.high_watermark
            ? storage::forecast_record(log.segments(), log.config(), first, conditions)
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
    stats.log_start = replica_.log->log_start();
    stats.log_end = replica_.log->log_end();
    stats.bytes = replica_.log->segments().bytes();
    stats.segments = replica_.log->segments().size();
    stats.markers_at_end = replica_.markers_before(replica_.high_watermark);
    stats.retention = retention_stats(*replica_.log, write_rate());
  }
  stats.is_leader = replica_.is_leader();
  stats.leader_epoch = replica_.leadership.leader_epoch;
  stats.is_in_sync = replica_.is_in_isr();
  stats.is_offline = replica_.is_offline();
  stats.replica_count = replica_.leadership.replicas.size();
  stats.isr_count = replica_.leadership.isr.size();
  stats.min_insync_replicas = replica_.leadership.min_insync_replicas;
  stats.last_stable_offset = replica_.last_stable_offset();
  stats.oldest_transaction = oldest_transaction(replica_);
  return stats;
}

}  // namespace millrace::broker
