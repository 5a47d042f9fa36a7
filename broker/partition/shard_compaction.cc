#include "broker/partition/shard_compaction.h"

#include <algorithm>

namespace millrace::broker {

namespace {

/// How long compaction waits for segments to be saved. Slower ones are left to the next check.
constexpr std::chrono::seconds kSaveWait{1};

}  // namespace

CompactionLimits CompactionLimits::from(const Settings& settings) {
  return {settings.get_bool("log.cleaner.enable"),
          std::chrono::milliseconds(settings.get_long("log.cleaner.backoff.ms")),
          static_cast<std::size_t>(settings.get_long("log.cleaner.dedupe.buffer.size")),
          settings.get_double("log.cleaner.io.max.bytes.per.second")};
}

void ShardCompaction::on_tick(const Partitions& partitions, Now now, ShardOutput& output) {
  if (next_ == MonotonicTime())
    next_ = now.mono + limits_.interval;  // after a start, other work goes first
  if (!limits_.is_enabled || busy_with_ || now.mono < next_) return;
  next_ = now.mono + limits_.interval;
  if (!std::exchange(has_saved_, true) && save_segments(partitions, now)) {
    next_ = now.mono + std::min<Duration>(kSaveWait, limits_.interval);
    return;
  }
  Partition* best = nullptr;
  storage::Compactable most;
  for (const auto& [id, partition] : partitions) {
    const storage::Compactable what = partition->compaction().find_due(now);
    const bool is_better =
        best == nullptr || what.is_overdue > most.is_overdue ||
        (what.is_overdue == most.is_overdue && what.dirty_ratio > most.dirty_ratio);
    if (what.segments == 0 || !is_better) continue;
    best = partition.get();
    most = what;
  }
  has_saved_ = best != nullptr;
  if (best == nullptr) return;
  busy_with_ = best->replica().id;
  storage::Log& log = *best->replica().log;
  const LeaderRole* const leader = best->leader();
  const Offset tombstone_limit =
      leader != nullptr ? leader->replication().tombstone_limit() : log.log_end();
  auto pass = std::make_unique<storage::Compaction>(
      log.compactor().begin_pass(most, tombstone_limit, now.wall), limits_.key_map_bytes);
  output.compactions.push_back({std::move(pass), nullptr, limits_.bytes_per_second});
}

bool ShardCompaction::save_segments(const Partitions& partitions, Now now) {
  bool is_any_saved = false;
  for (const auto& [id, partition] : partitions) {
    if (!partition->compaction().save_segments(now)) continue;
    is_any_saved = true;
    partition->replica().flush_writes();
  }
  return is_any_saved;
}

void ShardCompaction::on_done(CompactionDone done, Partition* partition, Now now,
                              ShardOutput& output) {
  const auto work = done.job.pass->take_work();
  work_.bytes_read += work.bytes_read;
  work_.bytes_written += work.bytes_written;
  // A partition that was removed meanwhile may have been added again, with another log.
  if (std::exchange(is_dropped_, false)) partition = nullptr;
  const bool is_replacement = done.next && done.next->has_value();
  const bool has_log = partition != nullptr && partition->replica().has_usable_log();
  if (has_log && is_replacement && partition->replica().log->compactor().replace(**done.next)) {
    waiting_ = std::move(done.job);
    return;
  }
  busy_with_.reset();
  if (partition == nullptr) return;
  const bool has_failed = !done.next && done.next.error().code != ErrorCode::kShuttingDown &&
                          has_log &&
                          partition->replica().log->compactor().is_current(done.job.pass->number());
  if (has_failed)
    output.reports.emplace_back(
        FailedCompaction{partition->replica().topic, partition->replica().id, done.next.error()});
  partition->compaction().on_pass_ended(*done.job.pass, has_failed ? &done.next.error() : nullptr,
                                        done.next && !is_replacement, now);
  next_ = now.mono;  // another partition may be due
}

void ShardCompaction::after(const Partition& partition, ShardOutput& output) {
  if (!waiting_ || waiting_->pass->id() != partition.replica().id) return;
  if (partition.replica().directory_error) return forget(partition.replica().id);
  if (partition.replica().log->compactor().is_replacing()) return;
  output.compactions.push_back(std::move(*waiting_));
  waiting_.reset();
}

void ShardCompaction::forget(const TopicPartitionId& id) {
  if (busy_with_ != id) return;
  if (!waiting_) {
    is_dropped_ = true;  // on_done() cleans up when the running step returns
    return;
  }
  waiting_.reset();
  busy_with_.reset();
}

}  // namespace millrace::broker
