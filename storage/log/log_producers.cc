#include "storage/log/log_producers.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace millrace::storage {

Offset LogProducers::last_stable_offset(Offset high_watermark) const {
  return std::max(state_.last_stable_offset(high_watermark),
                  std::min(log_.log_start, high_watermark));
}

void LogProducers::add_batch(const kafka::BatchHeader& header, ByteView batch, TimestampMs now) {
  unwritten_.push_back({header.base_offset, header.producer_id,
                        state_.update(header, now, kafka::read_marker(header, batch))});
}

void LogProducers::on_written(Offset written_end) {
  while (!unwritten_.empty() && unwritten_.front().base_offset < written_end)
    unwritten_.pop_front();
}

void LogProducers::undo_unwritten(Offset written_end) {
  for (; !unwritten_.empty(); unwritten_.pop_back())
    state_.undo(unwritten_.back().producer, std::move(unwritten_.back().before));
  state_.undo_markers(written_end);
  forget_deleted_copies();
  std::erase_if(snapshots_, [&](Offset at) { return at > written_end; });
}

void LogProducers::take_snapshot(WriteQueue& writes) {
  const Offset end = segments_.active().end_offset;
  const bool with_batches = log_.config.snapshots_batches;
  const bool exists = !snapshots_.empty() && snapshots_.back() == end;
  if (exists && !state_.needs_snapshot(with_batches)) return;
  for (auto& [file, bytes] : state_.aborted().take_full_files())
    writes.add(ReplaceFileOp{writes.ref(), file.path(log_.directory), std::move(bytes)});
  writes.add(
      ReplaceFileOp{writes.ref(), snapshot_path(log_.directory, end),
                    encode_producer_snapshot(state_, log_.config.snapshots_markers, with_batches)});
  state_.on_snapshot(with_batches);
  if (!exists) snapshots_.push_back(end);
  writes.delete_files(drop_unneeded_snapshots(), log_.log_start);
}

LogProducers::Paths LogProducers::drop_unneeded_snapshots() {
  Paths stale;
  std::erase_if(snapshots_, [&](Offset at) {
    const bool is_needed =
        at == snapshots_.back() || segments_.holding(at).files->base_offset == at;
    if (!is_needed) stale.push_back(snapshot_path(log_.directory, at));
    return !is_needed;
  });
  return stale;
}

LogProducers::Paths LogProducers::on_log_start_moved() {
  state_.markers().set_log_start(log_.log_start);
  forget_deleted_copies();
  Paths stale = drop_unneeded_snapshots();
  std::ranges::move(forget_aborted_below(log_.log_start), std::back_inserter(stale));
  return stale;
}

LogProducers::Paths LogProducers::forget_aborted_below(Offset offset) {
  Paths stale;
  if (state_.aborted().empty()) return stale;
  aborted_start_ = std::max(aborted_start_, offset);
  for (const AbortedFile& file : state_.aborted().truncate_from_start(offset))
    stale.push_back(file.path(log_.directory));
  return stale;
}

void LogProducers::forget_deleted_copies() {
  state_.forget_transactions_below(std::min(log_.log_start, log_.config.copied_end));
}

LogProducers::Paths LogProducers::truncate(Offset end, ProducerState replayed) {
  state_ = std::move(replayed);
  Paths stale;
  for (; !snapshots_.empty() && snapshots_.back() > end; snapshots_.pop_back())
    stale.push_back(snapshot_path(log_.directory, snapshots_.back()));
  return stale;
}

void LogProducers::restart_at(Offset offset, std::int64_t markers_before) {
  state_ = ProducerState(log_.config.producers_max);
  state_.markers().set_log_start(offset);
  if (markers_before > 0) state_.markers().restore({{offset + -markers_before, offset}});
  snapshots_.clear();
  unwritten_.clear();
  aborted_start_ = Offset(0);
}

std::vector<std::uint8_t> LogProducers::restore(const ProducerSnapshot& snapshot, TimestampMs now) {
  state_.markers().restore(snapshot.markers);
  for (const auto& [id, entry] : snapshot.producers) state_.restore(id, entry, now);
  forget_deleted_copies();
  state_.on_snapshot(true);
  snapshots_ = {log_.log_start};
  return encode_producer_snapshot(state_, true, true);
}

std::vector<AbortedTransaction> aborted_in(const ProducerState& producers, const ReadPlan& plan,
                                           const ReadResult& read) {
  return aborted_in(producers.aborted().overlapping(plan.from, read.next), read);
}

std::vector<AbortedTransaction> aborted_in(std::span<const AbortedTransaction> candidates,
                                           const ReadResult& read) {
  std::vector<AbortedTransaction> found;
  if (candidates.empty()) return found;
  const AbortedBatches aborted(candidates);
  std::set<Offset> markers;
  for (const SharedBytes& piece : read.bytes.pieces()) {
    for (ByteView rest = piece.view(); !rest.empty();) {
      const kafka::BatchHeader header = kafka::read_batch_header(rest);
      const AbortedTransaction* const of = aborted.transaction_of(header);
      if (of != nullptr && header.record_count > 0 && markers.insert(of->marker_offset).second)
        found.push_back(*of);
      rest = rest.subspan(header.total_bytes());
    }
  }
  return found;
}

}  // namespace millrace::storage
