#include "storage/log/log_compactor.h"

#include <algorithm>

namespace millrace::storage {

bool LogCompactor::may_begin_pass() const {
  const bool is_fenced = log_.refusal && log_.refusal->code != ErrorCode::kNoSpace;
  return log_.config.compacts && !log_.corruption && !is_fenced && !log_.is_truncating && !pass_;
}

double LogCompactor::dirty_ratio(Offset high_watermark) const {
  LogConfig any_age = log_.config;
  any_age.min_compaction_lag_ms = 0;
  return find_compactable(segments_, state_.compacted_end(), high_watermark, any_age,
                          TimestampMs(0))
      .dirty_ratio;
}

Compactable LogCompactor::compactable(TimestampMs now, Offset high_watermark) const {
  if (!may_begin_pass()) return {};
  const LogSegment* const first_unsaved =
      std::ranges::find(segments_.begin(), segments_.end() - 1, false, &LogSegment::saved);
  return find_compactable({segments_.begin(), first_unsaved + 1}, state_.compacted_end(),
                          producers_.last_stable_offset(high_watermark), log_.config, now);
}

bool LogCompactor::save_due_segments(TimestampMs now, Offset high_watermark) {
  if (!may_begin_pass()) return false;
  const Compactable what =
      find_compactable(segments_, state_.compacted_end(),
                       producers_.last_stable_offset(high_watermark), log_.config, now);
  if (!what.is_due(log_.config) && !(log_.refusal && what.dirty_ratio > 0)) return false;
  for (std::size_t i = what.segments; i-- > 0;) {
    if (segments_[i].saved) continue;
    writes_.save_indexes(segments_[i], SealSegmentOp::Waiter::kCompaction);
    return true;
  }
  return false;
}

CompactionPlan LogCompactor::begin_pass(const Compactable& what, Offset purge_limit,
                                        TimestampMs now) {
  CHECK(what.segments > 0 && what.segments < segments_.size());
  CompactionPlan plan;
  plan.id = writes_.ref().id;
  plan.directory = log_.directory;
  for (const LogSegment& segment : std::span(segments_.begin(), what.segments))
    plan.segments.push_back({segment.files, segment.bytes, segment.end_offset});
  plan.log_start = log_.log_start;
  plan.compacted_end = state_.compacted_end();
  plan.purge_end = std::min(
      {state_.purge_end(now, log_.config.delete_retention_ms), plan.compacted_end, purge_limit});
  const Offset next_mark = std::max(plan.purge_end, state_.marks.purged_end + 1);
  if (next_mark <= std::min(plan.compacted_end, purge_limit))
    plan.purged_end_after_marker = next_mark;
  for (const auto& [id, producer] : producers_.state().producers()) {
    for (const ProducerBatch& batch : producer.batches)
      plan.producer_batch_ends.push_back(batch.last_offset);
    if (producer.coordinator_epoch != kNoLeaderEpoch) plan.last_markers[id] = producer.last_marker;
  }
  std::ranges::sort(plan.producer_batch_ends);
  // An earlier pass has removed the records of these aborted transactions.
  writes_.delete_files(producers_.forget_aborted_below(plan.purge_end), log_.log_start);
  plan.aborted = producers_.state().aborted().overlapping(segments_.local_start(),
                                                          plan.segments.back().end_offset);
  plan.config = log_.config;
  pass_ = plan.first_number = next_number_;
  next_number_ += what.segments;
  update_pin();
  return plan;
}

bool LogCompactor::can_install(const Replacement& replacement, std::size_t first) const {
  const std::size_t count = replacement.replaced.size();
  return is_current(replacement.pass) && !replacing_ && !log_.corruption &&
         first + count < segments_.size() &&
         std::ranges::equal(std::span(&segments_[first], count), replacement.replaced, {},
                            &LogSegment::files);
}

bool LogCompactor::replace(const Replacement& replacement) {
  const std::size_t first = segments_.number_of(replacement.replaced.front()->base_offset);
  if (!can_install(replacement, first)) {
    std::vector<std::string> paths;
    paths.reserve(std::size(kSegmentSuffixes));
    for (const char* suffix : kSegmentSuffixes)
      paths.push_back(
          replacement.segment.files->path(compacted_suffix(suffix, replacement.number)));
    writes_.delete_files(std::move(paths), log_.log_start);
    return false;
  }
  replacing_ = Replacing{replacement.segment, replacement.replaced.size()};
  for (std::size_t i = 0; i < replacing_->count; ++i) {
    // From now on, the index files on disk may be those of the new segment.
    segments_.pin_index(first + i, replacement.old_indexes[i]);
    TimestampMs& last_append = replacing_->segment.last_append;
    last_append = std::max(last_append, segments_[first + i].last_append);
  }
  const Offset end = segments_[first + replacing_->count - 1].end_offset;
  writes_.add(ReplaceSegmentsOp{writes_.ref(), replacement.replaced, replacement.segment.files,
                                replacement.number, end, replacement.marks});
  state_.marks.raise(replacement.marks);
  write_state();
  return true;
}

void LogCompactor::on_replaced(const SegmentsReplaced& event) {
  if (!replacing_ || replacing_->segment.files != event.segment) return;
  segments_.replace(replacing_->segment, replacing_->count);
  replacing_.reset();
  update_pin();
}

void LogCompactor::raise_marks(const CompactionMarks& marks) {
  const CompactionMarks before = state_.marks;
  state_.marks.raise(marks);
  if (state_.marks == before) return;
  writes_.add(ReplaceSegmentsOp{writes_.ref(), {}, nullptr, 0, Offset(0), marks});
  write_state();
}

void LogCompactor::end_pass(Offset end, TimestampMs now) {
  pass_.reset();
  update_pin();
  if (end == kNoOffset) return;
  state_.add_pass(end, now, log_.config.delete_retention_ms);
  write_state();
}

std::string LogCompactor::truncate(Offset end) {
  pass_.reset();
  update_pin();
  // The records that replace the truncated ones have not been compacted.
  return state_.truncate_from_end(end) ? format_compaction_state(state_) : "";
}

void LogCompactor::restart() {
  pass_.reset();
  replacing_.reset();
  update_pin();
  state_ = {};
}

void LogCompactor::write_state() {
  writes_.replace_file(log_.directory + "/" + kCompactionFile, format_compaction_state(state_));
}

}  // namespace millrace::storage
