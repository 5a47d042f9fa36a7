#include <algorithm>

#include "storage/log/log.h"

/// The part of Log that plans compaction and installs compacted segments.
namespace millrace::storage {

bool Log::may_compact() const {
  const bool is_in_use = !refusal_ || refusal_->code == ErrorCode::kNoSpace;
  return config_.compacts && !state_.damage && is_in_use && !truncating_ && !pass_;
}

Compactable Log::compactable(TimestampMs now, Offset high_watermark) const {
  if (!may_compact()) return {};
  const auto first_unsaved = std::find_if(state_.segments.begin(), state_.segments.end() - 1,
                                          [](const LogSegment& segment) { return !segment.saved; });
  return find_compactable({state_.segments.begin(), first_unsaved + 1},
                          state_.compaction.compacted_end(), last_stable_offset(high_watermark),
                          config_, now);
}

bool Log::save_for_compaction(TimestampMs now, Offset high_watermark) {
  if (!may_compact()) return false;
  const Compactable what = find_compactable(state_.segments, state_.compaction.compacted_end(),
                                            last_stable_offset(high_watermark), config_, now);
  if (!what.is_due(config_) && !(refusal_ && what.dirty_ratio > 0)) return false;
  for (std::size_t i = what.segments; i-- > 0;) {
    if (state_.segments[i].saved) continue;
    save(state_.segments[i], true);
    return true;
  }
  return false;
}

double Log::dirty_ratio(Offset high_watermark) const {
  LogConfig any_age = config_;
  any_age.min_compaction_lag_ms = 0;
  return find_compactable(state_.segments, state_.compaction.compacted_end(), high_watermark,
                          any_age, TimestampMs(0))
      .dirty_ratio;
}

CompactionPlan Log::plan_compaction(const Compactable& what, Offset purge_limit, TimestampMs now) {
  CHECK(what.segments > 0 && what.segments < state_.segments.size());
  CompactionPlan plan;
  plan.id = state_.id;
  plan.directory = state_.directory;
  for (std::size_t i = 0; i < what.segments; ++i) {
    const LogSegment& segment = state_.segments[i];
    plan.segments.push_back({segment.files, segment.bytes, segment.end_offset});
  }
  plan.log_start = log_start();
  plan.compacted_end = state_.compaction.compacted_end();
  plan.purge_end = std::min({state_.compaction.purge_end(now, config_.delete_retention_ms),
                             plan.compacted_end, purge_limit});
  const Offset next_mark = std::max(plan.purge_end, state_.compaction.marks.purged_end + 1);
  if (next_mark <= std::min(plan.compacted_end, purge_limit))
    plan.purged_end_after_marker = next_mark;
  for (const auto& [id, producer] : state_.producers.producers()) {
    for (const ProducerBatch& batch : producer.batches)
      plan.producer_batch_ends.push_back(batch.last_offset);
    if (producer.coordinator_epoch != kNoLeaderEpoch) plan.last_markers[id] = producer.last_marker;
  }
  std::sort(plan.producer_batch_ends.begin(), plan.producer_batch_ends.end());
  // Drop the aborted transactions whose records an earlier pass has removed.
  DeleteSegmentsOp forget{ref(), {}, log_start(), {}};
  forget_aborted_below(plan.purge_end, forget.stale_files);
  if (!forget.stale_files.empty()) ops_.push_back(std::move(forget));
  plan.aborted = state_.producers.aborted().overlapping(plan.segments.front().files->base_offset,
                                                        plan.segments.back().end_offset);
  plan.config = config_;
  pass_ = plan.first_number = next_compaction_;
  next_compaction_ += what.segments;
  return plan;
}

bool Log::replace(const Replacement& replacement) {
  const auto first = std::find_if(
      state_.segments.begin(), state_.segments.end(),
      [&](const LogSegment& segment) { return segment.files == replacement.replaced.front(); });
  const auto left = static_cast<std::size_t>(state_.segments.end() - first);
  const bool is_there = left > replacement.replaced.size() &&
                        std::equal(replacement.replaced.begin(), replacement.replaced.end(), first,
                                   [](const auto& files, const LogSegment& segment) {
                                     return files == segment.files;
                                   });
  if (!is_there || pass_ != replacement.pass || replacing_ || state_.damage) {
    DeleteSegmentsOp op{ref(), {}, log_start(), {}};
    for (const char* suffix : kSegmentSuffixes) {
      op.stale_files.push_back(
          replacement.segment.files->path(compacted_suffix(suffix, replacement.number)));
    }
    ops_.push_back(std::move(op));
    return false;
  }
  // From now on, reads of the old segments use an index in memory: the index files on disk may
  // already be those of the new segment.
  for (std::size_t i = 0; i < replacement.replaced.size(); ++i) {
    LogSegment& old = first[static_cast<std::ptrdiff_t>(i)];
    if (!old.index) old.index = std::make_shared<SegmentIndex>(*replacement.old_indexes[i]);
    forget_loaded_index(old.files->base_offset);
  }
  replacing_ = Replacing{replacement.segment, replacement.replaced.size()};
  for (std::size_t i = 0; i < replacement.replaced.size(); ++i) {
    auto& last_append = replacing_->segment.last_append;
    last_append = std::max(last_append, first[static_cast<std::ptrdiff_t>(i)].last_append);
  }
  const Offset end = first[static_cast<std::ptrdiff_t>(replacement.replaced.size()) - 1].end_offset;
  ops_.push_back(ReplaceSegmentsOp{ref(), replacement.replaced, replacement.segment.files,
                                   replacement.number, end, replacement.marks});
  state_.compaction.marks.raise(replacement.marks);
  write_compaction_state();
  return true;
}

void Log::note_compaction(const CompactionMarks& marks) {
  const CompactionMarks before = state_.compaction.marks;
  state_.compaction.marks.raise(marks);
  if (state_.compaction.marks == before) return;
  ops_.push_back(ReplaceSegmentsOp{ref(), {}, nullptr, 0, Offset(0), marks});
  write_compaction_state();
}

void Log::on_replaced(const SegmentsReplaced& event) {
  if (!replacing_ || replacing_->segment.files != event.segment) return;
  const Replacing done = std::move(*std::exchange(replacing_, std::nullopt));
  const auto first = state_.segments.begin() +
                     static_cast<std::ptrdiff_t>(segment_holding(event.segment->base_offset));
  *first = done.segment;
  first->index.reset();  // loaded from its files when needed
  state_.segments.erase(first + 1, first + static_cast<std::ptrdiff_t>(done.count));
}

void Log::end_compaction(std::uint64_t pass, Offset end, TimestampMs now) {
  if (pass_ != pass) return;
  pass_.reset();
  if (end != kNoOffset) {
    state_.compaction.add_pass(end, now, config_.delete_retention_ms);
    write_compaction_state();
  }
  // Remove the segments that fell below the log start during the pass.
  remove_segments_below(log_start());
}

void Log::write_compaction_state() {
  const std::string text = format_compaction_state(state_.compaction);
  ops_.push_back(
      ReplaceFileOp{ref(), state_.directory + "/" + kCompactionFile, {text.begin(), text.end()}});
}

void Log::roll_if_old(TimestampMs now) {
  const LogSegment& segment = active();
  if (!config_.compacts || refusal_ || state_.damage || !pending_.empty()) return;
  if (segment.bytes == 0 || segment.first_append == kNoTimestamp) return;
  if (now - segment.first_append >= std::min(config_.segment_ms, config_.max_compaction_lag_ms))
    roll();
}

}  // namespace millrace::storage
