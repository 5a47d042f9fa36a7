#include <fmt/format.h>

#include <algorithm>

#include "proto/kafka/records/batch_builder.h"
#include "storage/log/truncation.h"
#include "tests/powercut/world.h"

/// The operations of a follower's log: appending the leader's batches, truncating, resetting the
/// log, and learning the high watermark.
namespace millrace::powercut {

using namespace storage;  // the test is about this folder

void World::append_run(Partition& partition) {
  Model& model = partition.model;
  const auto count = 1 + random_.below(8);
  std::vector<std::uint8_t> run;
  std::vector<Model::Batch> batches;
  Offset next = partition.log->log_end();
  for (std::uint64_t i = 0; i < count; ++i) {
    if (random_.chance(1, 20)) ++model.epoch;
    if (random_.chance(1, 8)) next = next + static_cast<std::int64_t>(random_.below(50));  // a gap
    kafka::BatchBuilder builder;
    const std::string value(
        static_cast<std::size_t>(random_.below(random_.chance(1, 20) ? 60'000 : 400)), 'f');
    for (auto records = 1 + random_.below(3); records > 0; --records)
      builder.add(TimestampMs(now_ms_), std::nullopt, as_bytes(value));
    const SharedBytes built = builder.build();
    std::vector<std::uint8_t> bytes(built.view().begin(), built.view().end());
    kafka::BatchHeader header = kafka::read_batch_header(bytes);
    header.base_offset = next;
    header.leader_epoch = LeaderEpoch(model.epoch);
    kafka::write_batch_header(header, bytes);
    run.insert(run.end(), bytes.begin(), bytes.end());
    next = header.end_offset();
    batches.push_back({header.base_offset, next, std::move(bytes)});
  }
  const auto end =
      partition.log->append_replicated(SharedBytes::own(std::move(run)), TimestampMs(now_ms_));
  if (!end) {
    if (!partition.log->truncating())
      violation(partition, "a run is refused: " + to_string(end.error()));
    return;
  }
  if (*end != next) violation(partition, "a run ends elsewhere than it should");
  model.batches.insert(model.batches.end(), std::make_move_iterator(batches.begin()),
                       std::make_move_iterator(batches.end()));
  trace(&partition, fmt::format("appended a run of {}", count));
}

void World::truncate() {
  Partition* partition = pick();
  if (partition == nullptr || partition->log->truncating()) return;
  Log& log = *partition->log;
  if (log.written_end() != log.log_end()) return;
  const auto span = static_cast<std::uint64_t>(log.log_end() - log.log_start()) + 1;
  const Offset wanted = log.log_start() + static_cast<std::int64_t>(random_.below(span));
  const auto cut = locate_truncation(disk_, log.plan_truncate(wanted, TimestampMs(now_ms_)));
  if (!cut) violation(*partition, "locating a cut: " + to_string(cut.error()));
  const Offset start = log.log_start();
  if (!log.truncate(*cut)) return;
  trace(partition, fmt::format("cuts at {}", wanted.value()));
  if (cut->end < start) {
    partition->model.restarts.push_back(start);
    return;
  }
  partition->model.acked = std::min(partition->model.acked, cut->end);
}

void World::restart() {
  Partition* partition = pick();
  if (partition == nullptr || !partition->model.is_follower) return;
  Log& log = *partition->log;
  const auto span = static_cast<std::uint64_t>(log.log_end().value()) + 100;
  const Offset offset(static_cast<std::int64_t>(random_.below(span)));
  log.restart_at(offset);
  partition->model.restarts.push_back(offset);
  trace(partition, fmt::format("restarts at {}", offset.value()));
}

void World::on_truncated(Partition& partition, const LogTruncated& event) {
  partition.log->on_truncated(event);
  if (partition.log->truncating()) return;  // a later truncation has superseded this one
  trace(&partition, fmt::format("truncated {}", event.end_offset.value()));
  Model& model = partition.model;
  const Offset end = event.end_offset;
  if (!model.restarts.empty()) {
    model.batches.clear();
    model.acked = model.start = end;
    model.is_damaged = false;
  }
  std::erase_if(model.batches, [&](const Model::Batch& batch) { return batch.end > end; });
  model.committed = std::min(model.committed, end);
  model.restarts.clear();
  model.acked = std::max(model.acked, partition.log->durable_end());
}

void World::note_high_watermark() {
  Partition* partition = pick();
  if (partition == nullptr || partition->log->truncating()) return;
  const Log& log = *partition->log;
  Model& model = partition->model;
  if (log.written_end() <= model.committed) return;
  const auto span = static_cast<std::uint64_t>(log.written_end() - model.committed) + 1;
  model.committed = model.committed + static_cast<std::int64_t>(random_.below(span));
  partition->log->note_high_watermark(model.committed);
}

/// After a reset, recovery finds either the old log or the new one, nothing in between.
void World::check_restart(Partition& partition) const {
  Model& model = partition.model;
  const Log& log = *partition.log;
  const bool is_new = log.log_start() == log.log_end() && !log.corruption() &&
                      std::find(model.restarts.begin(), model.restarts.end(), log.log_end()) !=
                          model.restarts.end();
  if (!is_new) return;
  model.batches.clear();
  model.acked = model.start = log.log_end();
}

void World::check_high_watermark(Partition& partition) const {
  const Log& log = *partition.log;
  const Offset noted = log.checkpointed_high_watermark();
  if (noted < log.log_start() || noted > log.log_end() ||
      noted > std::max(partition.model.committed, log.log_start())) {
    violation(partition, fmt::format("high watermark {} was noted, and {} is committed",
                                     noted.value(), partition.model.committed.value()));
  }
}

/// A corrupt log stays marked as corrupt until it is truncated or reset; then it is healthy again.
void World::heal_and_check() {
  if (flipped_.empty()) return;
  stop();
  recover();
  bool is_healed = false;
  for (Partition& partition : partitions_) {
    Log& log = *partition.log;
    if (partition.model.is_damaged && !log.corruption())
      violation(partition, "the second start knows nothing of the damage");
    check(partition);
    if (!log.corruption()) continue;
    const Offset first = log.corruption()->first_offset;
    if (first >= log.log_start() && random_.chance(1, 2)) {
      const auto cut = locate_truncation(disk_, log.plan_truncate(first, TimestampMs(now_ms_)));
      if (!cut || !log.truncate(*cut)) violation(partition, "damage cannot be cut");
      partition.model.acked = std::min(partition.model.acked, cut->end);
      if (cut->end < log.log_start()) partition.model.restarts.push_back(log.log_start());
    } else {
      partition.model.restarts.push_back(first);
      log.restart_at(first);
    }
    is_healed = true;
  }
  for (auto& partition : partitions_) pump_log(partition);
  if (random_.chance(1, 2)) {  // otherwise the power fails in the middle of the repair
    settle();
    if (is_healed) flipped_.clear();
    for (int i = 0; i < 10; ++i) append();
    for (auto& partition : partitions_) pump_log(partition);
    settle();
  }
  stop();
  recover();
  for (auto& partition : partitions_) check(partition);
}

}  // namespace millrace::powercut
