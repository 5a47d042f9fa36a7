#include "tests/sim/cluster/mirror/source_script.h"

namespace millrace::sim {

using std::chrono::milliseconds;

SourceScript::SourceScript(Scheduler& scheduler, Random random, ScriptedSource& source,
                           MirrorOracle& oracle, MirrorCounts& counts)
    : scheduler_(scheduler),
      random_(random),
      source_(source),
      oracle_(oracle),
      counts_(counts),
      is_compacted_(random_.chance(1, 3)),
      may_diverge_(random_.chance(1, 4)) {
  source_.is_old = random_.chance(1, 3);
  if (random_.chance(1, 2))
    source_.fetch_bytes_max = static_cast<std::int32_t>(random_.between(50, 2'000));
  source_.create_topic(kMirroredTopic, kMirroredPartitions,
                       {{"cleanup.policy", is_compacted_ ? "compact,delete" : "delete"},
                        {"delete.retention.ms", random_.chance(1, 2) ? "3000" : "86400000"},
                        {"retention.ms", "-1"},
                        {"segment.ms", "3000"}});
  if (random_.chance(1, 4)) {
    log(0).delete_records(Offset(random_.between(1, 10'000'000'000)));
    oracle_.on_deleted(0, log(0).start);
  }
  step();
}

void SourceScript::step() {
  if (is_stopped_) return;
  scheduler_.after(milliseconds(random_.between(1, 200)), [this] { step(); });
  if (scheduler_.now() < rest_end_) return;
  const std::size_t partition = random_.below(kMirroredPartitions);
  const std::uint64_t draw = random_.below(200);
  if (draw < 160) {
    write(partition);
  } else if (draw < 175) {
    source_.groups[kMirroredGroup].offsets[{kMirroredTopic, partition}] = log(partition).end;
  } else if (draw < 190) {
    compact(partition);
  } else if (draw < 193) {
    delete_records(partition);
  } else if (draw < 196) {
    note(MirrorEvent::kElected);
    log(partition).elect();
  } else if (draw == 196) {
    note(MirrorEvent::kDown);
    source_.is_down = true;
    scheduler_.after(milliseconds(random_.between(1, 4'000)),
                     [this] { source_.is_down = source_.is_down && is_stopped_; });
  } else if (draw == 197) {
    source_.next_throttle_ms = static_cast<std::int32_t>(random_.between(1, 1'000));
  } else if (may_diverge_ && !oracle_.has_diverged()) {
    diverge(partition);
  }
}

void SourceScript::write(std::size_t partition) {
  SourceBatchSpec spec{static_cast<std::int32_t>(random_.between(1, 4))};
  if (random_.chance(2, 3)) spec.producer = kSourceProducer + random_.between(0, 2);
  spec.is_transactional = spec.producer > kSourceProducer;
  std::set<std::int64_t>& open = open_transactions_.at(partition);
  if (open.contains(spec.producer) && random_.chance(1, 2)) {
    open.erase(spec.producer);
    return oracle_.on_written(partition,
                              log(partition).append_marker(spec.producer, random_.chance(2, 3)));
  }
  if (spec.is_transactional) open.insert(spec.producer);
  oracle_.on_written(partition, log(partition).append(spec));
}

Offset SourceScript::any_offset(std::size_t partition) {
  const SourcePartition& from = log(partition);
  return std::max(from.start, from.end - random_.between(0, 30));
}

/// After a divergence nothing is removed, so that the batch that a mirror compares exists.
void SourceScript::compact(std::size_t partition) {
  const Offset offset = any_offset(partition);
  const auto batch = std::ranges::find_if(
      log(partition).batches, [&](const auto& each) { return each.header.end_offset() > offset; });
  if (!is_compacted_ || oracle_.has_diverged() || batch == log(partition).batches.end() ||
      batch->header.is_transactional())
    return;
  note(MirrorEvent::kCompacted);
  log(partition).compact(batch->header.base_offset, random_.chance(1, 2));
}

void SourceScript::delete_records(std::size_t partition) {
  if (oracle_.has_diverged()) return;
  note(MirrorEvent::kDeleted);
  log(partition).delete_records(random_.chance(1, 4) ? log(partition).end : any_offset(partition));
  oracle_.on_deleted(partition, log(partition).start);
}

void SourceScript::diverge(std::size_t partition) {
  if (random_.chance(1, 2)) {
    note(MirrorEvent::kTruncated);
    log(partition).truncate(any_offset(partition));
    oracle_.on_lost(partition, log(partition).end);
    // The marker of any producer may be among the lost batches.
    open_transactions_.at(partition) = {kSourceProducer + 1, kSourceProducer + 2};
    return;
  }
  note(MirrorEvent::kRecreated);
  source_.create_topic(kMirroredTopic, kMirroredPartitions,
                       source_.topics.at(kMirroredTopic).configs);
  for (std::size_t i = 0; i < kMirroredPartitions; ++i) {
    log(i).epoch = LeaderEpoch(2'000);
    oracle_.on_lost(i, Offset(0));
    open_transactions_.at(i) = {kSourceProducer + 1, kSourceProducer + 2};
  }
}

void SourceScript::end_transactions() {
  for (std::size_t i = 0; i < kMirroredPartitions; ++i) {
    for (const std::int64_t producer : std::exchange(open_transactions_.at(i), {}))
      oracle_.on_written(i, log(i).append_marker(producer, random_.chance(1, 2)));
  }
}

void SourceScript::rest(Duration time) {
  end_transactions();
  rest_end_ = scheduler_.now() + time;
}

void SourceScript::stop(bool is_lost) {
  is_stopped_ = true;
  source_.is_down = is_lost;
  if (!is_lost) end_transactions();
}

}  // namespace millrace::sim
