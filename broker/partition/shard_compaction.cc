#include "broker/partition/shard_compaction.h"

#include <algorithm>

namespace millrace::broker {

namespace {

/// How long segments have to be saved. Those that take longer have their turn with the next look.
constexpr std::chrono::seconds kSaveWait{1};

}  // namespace

CompactionLimits CompactionLimits::from(const Settings& settings) {
  return {settings.get_bool("log.cleaner.enable"),
          std::chrono::milliseconds(settings.get_long("log.cleaner.backoff.ms")),
          static_cast<std::size_t>(settings.get_long("log.cleaner.dedupe.buffer.size")),
          settings.get_double("log.cleaner.io.max.bytes.per.second")};
}

void ShardCompaction::on_tick(const Partitions& partitions, Now now, ShardOutput& outbox) {
  if (next_ == MonotonicTime())
    next_ = now.mono + limits_.interval;  // after a start others go first
  if (!limits_.is_enabled || busy_with_ || now.mono < next_) return;
  next_ = now.mono + limits_.interval;
  if (!std::exchange(has_saved_, true) && save_segments(partitions, now, outbox)) {
    next_ = now.mono + std::min<Duration>(kSaveWait, limits_.interval);
    return;
  }
  Partition* best = nullptr;
  storage::Compactable most;
  for (const auto& [id, partition] : partitions) {
    const storage::Compactable what = partition->find_compactable(now);
    const bool is_better =
        best == nullptr || what.is_overdue > most.is_overdue ||
        (what.is_overdue == most.is_overdue && what.dirty_ratio > most.dirty_ratio);
    if (what.segments == 0 || !is_better) continue;
    best = partition.get();
    most = what;
  }
  has_saved_ = best != nullptr;
  if (best == nullptr) return;
  busy_with_ = best->id();
  outbox.compactions.push_back({best->begin_compaction(most, limits_.key_map_bytes, now.wall),
                                nullptr, limits_.bytes_per_second});
}

bool ShardCompaction::save_segments(const Partitions& partitions, Now now, ShardOutput& outbox) {
  bool is_any_saved = false;
  for (const auto& [id, partition] : partitions) {
    if (!partition->save_for_compaction(now)) continue;
    is_any_saved = true;
    for (auto& op : partition->take_ops()) outbox.writes.push_back(std::move(op));
  }
  return is_any_saved;
}

void ShardCompaction::on_done(CompactionDone done, Partition* partition, Now now,
                              ShardOutput& outbox) {
  const auto work = done.job.pass->take_work();
  work_.bytes_read += work.bytes_read;
  work_.bytes_written += work.bytes_written;
  // One that has left the node meanwhile may have come back, with another log.
  if (std::exchange(is_dropped_, false)) partition = nullptr;
  const bool is_replacement = done.next && done.next->has_value();
  if (partition != nullptr && is_replacement && partition->replace_segments(**done.next)) {
    waiting_ = std::move(done.job);
    return;
  }
  busy_with_.reset();
  if (partition == nullptr) return;
  const bool has_failed = !done.next && done.next.error().code != ErrorCode::kShuttingDown &&
                          partition->is_compacting(*done.job.pass);
  if (has_failed)
    outbox.failed_compactions.push_back({partition->topic(), partition->id(), done.next.error()});
  partition->end_compaction(*done.job.pass, has_failed ? &done.next.error() : nullptr,
                            done.next && !is_replacement, now);
  next_ = now.mono;  // another one may have waited
}

void ShardCompaction::after(const Partition& partition, ShardOutput& outbox) {
  if (!waiting_ || waiting_->pass->id() != partition.id()) return;
  if (partition.fenced()) return forget(partition.id());
  if (partition.log()->replacing()) return;
  outbox.compactions.push_back(std::move(*waiting_));
  waiting_.reset();
}

void ShardCompaction::forget(const TopicPartitionId& id) {
  if (busy_with_ != id) return;
  if (!waiting_) {
    is_dropped_ = true;  // the pass comes back first
    return;
  }
  waiting_.reset();
  busy_with_.reset();
}

}  // namespace millrace::broker
