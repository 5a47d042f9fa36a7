#include "storage/producer_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "storage/planted.h"

namespace millrace::storage {

namespace {

/// Sequences count 0 .. 2^31-1 and begin again.
Sequence advance(Sequence sequence, std::int64_t by) {
  constexpr std::int64_t kModulus = std::int64_t{1} << 31;
  return Sequence(
      static_cast<std::int32_t>(((sequence.value() + by) % kModulus + kModulus) % kModulus));
}

Sequence last_sequence_of(const kafka::BatchHeader& header) {
  return advance(header.base_sequence, header.last_offset_delta);
}

/// Markers and the batches of coordinators have none.
bool has_sequence(const kafka::BatchHeader& header) {
  return header.base_sequence != kNoSequence && !header.is_control();
}

IdleProducer idle_key(ProducerId producer, const ProducerEntry& entry) {
  return {entry.last_seen, entry.batches.empty() ? entry.last_seen : entry.batches.back().timestamp,
          producer};
}

}  // namespace

Sequence ProducerBatch::first_sequence() const {
  return advance(last_sequence, -std::int64_t{offset_delta});
}

Result<std::optional<ProducerBatch>> ProducerState::check(const kafka::BatchHeader& header) const {
  const auto found = producers_.find(header.producer_id);
  if (found == producers_.end() || header.is_control()) return std::optional<ProducerBatch>();
  const ProducerEntry& entry = found->second;
  if (header.producer_epoch < entry.epoch &&
      !(planted(Bug::kEmptyProducerUnfenced) && entry.batches.empty())) {
    return fail(ErrorCode::kInvalidProducerEpoch,
                fmt::format("producer {} appends with epoch {}, and epoch {} was seen",
                            header.producer_id.value(), header.producer_epoch.value(),
                            entry.epoch.value()));
  }
  if (entry.is_in_transaction() && !header.is_transactional()) {
    return fail(ErrorCode::kInvalidTxnState,
                fmt::format("producer {} appends outside of its transaction, which is open from "
                            "offset {}",
                            header.producer_id.value(), entry.open_from.value()));
  }
  if (!has_sequence(header)) return std::optional<ProducerBatch>();
  const Sequence expected = header.producer_epoch > entry.epoch || entry.batches.empty()
                                ? Sequence(0)
                                : advance(entry.batches.back().last_sequence, 1);
  if (header.producer_epoch == entry.epoch) {
    for (const ProducerBatch& batch : entry.batches) {
      if (batch.first_sequence() == header.base_sequence &&
          batch.last_sequence == last_sequence_of(header)) {
        return std::optional(batch);
      }
    }
  }
  if (header.base_sequence != expected) {
    return fail(
        ErrorCode::kOutOfOrderSequence,
        fmt::format("producer {} sent sequence {} where {} was expected",
                    header.producer_id.value(), header.base_sequence.value(), expected.value()));
  }
  return std::optional<ProducerBatch>();
}

const ProducerEntry* ProducerState::find(ProducerId producer) const {
  const auto found = producers_.find(producer);
  return found == producers_.end() ? nullptr : &found->second;
}

IdleProducers& ProducerState::idle_set_of(const ProducerEntry& entry) {
  const bool is_new =
      !entry.batches.empty() && entry.batches.back().first_sequence() == Sequence(0);
  return is_new ? new_ : established_;
}

void ProducerState::make_room() {
  const IdleProducer* const oldest_new = new_.empty() ? nullptr : &*new_.begin();
  const IdleProducer* const oldest_other = established_.empty() ? nullptr : &*established_.begin();
  const IdleProducer* const chosen =
      evicts_new_producer(oldest_new, oldest_other, new_.size(), producers_.size()) ? oldest_new
                                                                                    : oldest_other;
  if (chosen != nullptr) evict(chosen->id);
}

void ProducerState::set_producers_max(std::uint32_t producers_max) {
  producers_max_ = producers_max;
  while (producers_.size() > std::max<std::size_t>(producers_max, open_.size())) make_room();
}

void ProducerState::evict(ProducerId producer) {
  forget(producers_.find(producer));
  ++eviction_count_;
}

void ProducerState::on_snapshot(bool has_batches) {
  has_changed_ = false;
  snapshot_lacks_batches_ = !has_batches && std::ranges::any_of(producers_, [](const auto& each) {
    const auto& batches = each.second.batches;
    return !batches.empty() && batches.back().first_sequence() != Sequence(0);
  });
}

ProducerEntry& ProducerState::unlist(ProducerId producer) {
  has_changed_ = true;
  auto found = producers_.find(producer);
  if (found == producers_.end()) {
    if (producers_.size() >= producers_max_) make_room();
    return producers_[producer];
  }
  idle_set_of(found->second).erase(idle_key(producer, found->second));
  if (found->second.is_in_transaction()) open_.erase({found->second.open_from, producer});
  return found->second;
}

void ProducerState::enlist(ProducerId producer, const ProducerEntry& entry) {
  if (entry.is_in_transaction()) {
    open_.emplace(entry.open_from, producer);
  } else {
    IdleProducers& idle = idle_set_of(entry);
    idle.insert(idle.end(), idle_key(producer, entry));
  }
}

void ProducerState::forget(std::map<ProducerId, ProducerEntry>::iterator at) {
  unlist(at->first);
  producers_.erase(at);
}

std::optional<ProducerEntry> ProducerState::update(
    const kafka::BatchHeader& header, TimestampMs now,
    const std::optional<kafka::TransactionMarker>& marker) {
  std::optional<ProducerEntry> before;
  if (const ProducerEntry* const known = find(header.producer_id)) before = *known;
  ProducerEntry& entry = unlist(header.producer_id);
  entry.last_seen = now;
  if (entry.epoch != header.producer_epoch) entry.batches.clear();
  entry.epoch = header.producer_epoch;
  if (has_sequence(header)) {
    if (entry.batches.size() == kBatchesRemembered) entry.batches.erase(entry.batches.begin());
    entry.batches.push_back({last_sequence_of(header), header.last_offset(),
                             header.last_offset_delta, header.max_timestamp});
  }
  // The marker of a batch that compaction has emptied may be gone.
  const bool opens = header.is_transactional() && !header.is_control() && header.record_count > 0;
  if (opens && !entry.is_in_transaction()) {
    entry.open_from = header.base_offset;
    entry.open_since = now;
  }
  if (opens) markers_.on_records(header, entry.open_from);
  if (header.is_control())
    markers_.on_marker(header.base_offset, entry.open_from, !marker || marker->is_commit);
  if (marker) close_transaction(entry, *marker, header.base_offset);
  enlist(header.producer_id, entry);
  return before;
}

void ProducerState::close_transaction(ProducerEntry& entry, const kafka::TransactionMarker& marker,
                                      Offset at) {
  entry.coordinator_epoch = marker.coordinator_epoch;
  entry.last_marker = at;
  if (!entry.is_in_transaction()) return;
  const Offset first = std::exchange(entry.open_from, kNoOffset);
  entry.open_since = kNoTimestamp;
  if (closing_.size() == kClosingTransactionsMax) closing_.pop_front();
  closing_.push_back({first, at});
  if (!marker.is_commit)
    aborted_.add({marker.producer.id, first, at, open_.empty() ? at + 1 : open_.begin()->first});
}

void ProducerState::undo(ProducerId producer, std::optional<ProducerEntry> before) {
  if (before) {
    enlist(producer, unlist(producer) = std::move(*before));
  } else if (const auto found = producers_.find(producer); found != producers_.end()) {
    forget(found);
  }
}

void ProducerState::undo_markers(Offset end) {
  while (!closing_.empty() && closing_.back().marker_offset >= end) closing_.pop_back();
  aborted_.truncate_from_end(end);
  markers_.truncate(end);
}

Offset ProducerState::last_stable_offset(Offset high_watermark) const {
  Offset stable = open_.empty() ? high_watermark : std::min(high_watermark, open_.begin()->first);
  for (auto at = closing_.rbegin(); at != closing_.rend() && at->marker_offset >= high_watermark;
       ++at)
    stable = std::min(stable, at->first_offset);
  return stable;
}

bool ProducerState::has_closing_marker(Offset from, Offset end) const {
  const auto first = std::ranges::partition_point(
      closing_, [from](const auto& each) { return each.marker_offset < from; });
  return first != closing_.end() && first->marker_offset < end;
}

void ProducerState::note_committed(Offset high_watermark) {
  while (!closing_.empty() && closing_.front().marker_offset < high_watermark) closing_.pop_front();
}

void ProducerState::recall(const kafka::BatchHeader& header) {
  const auto found = producers_.find(header.producer_id);
  if (found == producers_.end() || found->second.epoch != header.producer_epoch) return;
  if (!has_sequence(header)) return;
  auto& batches = found->second.batches;
  if (batches.empty() || header.last_offset() >= batches.back().last_offset) return;
  if (batches.size() == kBatchesRemembered) batches.erase(batches.begin());
  batches.insert(std::prev(batches.end()), {last_sequence_of(header), header.last_offset(),
                                            header.last_offset_delta, header.max_timestamp});
}

void ProducerState::expire(TimestampMs now, std::int64_t expiry_ms) {
  for (const IdleProducers* idle : {&new_, &established_}) {
    while (!idle->empty() && now - idle->begin()->last_seen >= expiry_ms)
      forget(producers_.find(idle->begin()->id));
  }
}

void ProducerState::forget_transactions_below(Offset offset) {
  for (auto next = open_.begin(); next != open_.end() && next->first < offset;) {
    const auto producer = producers_.find((next++)->second);
    const auto& batches = producer->second.batches;
    if (batches.empty() || batches.back().last_offset < offset) forget(producer);
  }
}

void ProducerState::restore(ProducerId producer, ProducerEntry entry, TimestampMs now) {
  entry.last_seen = now;
  if (entry.is_in_transaction()) entry.open_since = now;
  enlist(producer, unlist(producer) = std::move(entry));
}

}  // namespace millrace::storage
