#include "node/console/records/window_reader.h"

#include <algorithm>
#include <set>

#include "proto/kafka/records/transaction_marker.h"

namespace millrace::node {

namespace {

constexpr int kWindowGrowth = 8;

/// Decides as a consumer with read_committed does, for the batches of one fetch in their order.
class CommittedBatches {
 public:
  explicit CommittedBatches(std::vector<std::pair<Offset, ProducerId>> aborted)
      : upcoming_(std::move(aborted)) {
    std::ranges::sort(upcoming_, std::greater());
  }

  bool has_committed_records(const kafka::BatchView& batch) {
    const kafka::BatchHeader& header = batch.header;
    for (; !upcoming_.empty() && upcoming_.back().first <= header.last_offset();
         upcoming_.pop_back())
      aborting_.insert(upcoming_.back().second);
    if (!header.is_control())
      return header.record_count > 0 &&
             !(header.is_transactional() && aborting_.contains(header.producer_id));
    const auto marker = kafka::read_marker(header, batch.bytes);
    if (marker && !marker->is_commit) aborting_.erase(header.producer_id);
    return false;
  }

 private:
  std::vector<std::pair<Offset, ProducerId>> upcoming_;
  std::set<ProducerId> aborting_;
};

}  // namespace

Result<Offset> WindowReader::extend(ScanSource& source, Offset from, std::size_t bytes_max,
                                    BatchWindow& window) {
  ASSIGN_OR_RETURN(FetchedBatches fetched, source.fetch(partition_, from, bytes_max));
  CommittedBatches committed(std::move(fetched.aborted));
  kafka::BatchRun run(window.memory.emplace_back(std::move(fetched.bytes)).view());
  double bytes = 0;
  double offsets = 0;
  Offset next = from;
  while (next < window.end) {
    ASSIGN_OR_RETURN(const auto batch, run.next());
    if (!batch) break;
    next = batch->header.end_offset();
    if (batch->header.base_offset >= window.end) break;
    window.start = std::min(window.start, batch->header.base_offset);
    window.stored_bytes += batch_bytes_ = batch->bytes.size();
    bytes += static_cast<double>(batch_bytes_);
    offsets += static_cast<double>(next - batch->header.base_offset);
    if (committed.has_committed_records(*batch)) window.batches.push_back(*batch);
  }
  if (next <= from)
    return fail(ErrorCode::kCorrupt,
                "the leader has returned no batch at offset " + to_string(from));
  bytes_per_offset_ = bytes / std::max(offsets, 1.0);
  return next;
}

Result<BatchWindow> WindowReader::read_first(ScanSource& source, Offset start, Offset end) {
  BatchWindow window{start, end};
  ASSIGN_OR_RETURN(const Offset next, extend(source, start, next_bytes_, window));
  window.start = start;
  window.end = std::min(end, next);
  next_bytes_ = std::min(kWindowBytes, kWindowGrowth * std::max(next_bytes_, window.stored_bytes));
  return window;
}

Result<BatchWindow> WindowReader::read_last(ScanSource& source, Offset start, Offset end) {
  BatchWindow window{end - std::min(next_offsets_, end - start), end};
  std::size_t fetched_bytes = 0;
  std::size_t discarded_bytes = 0;
  for (Offset from = window.start; from < end;) {
    if (fetched_bytes >= kWindowBytesMax) {
      from = from + (end - from) / 2;
      discarded_bytes += window.stored_bytes;
      window = {from, end};
      fetched_bytes = 0;
    }
    const double estimate =
        bytes_per_offset_ * static_cast<double>(end - from) + static_cast<double>(batch_bytes_);
    ASSIGN_OR_RETURN(
        from, extend(source, from,
                     static_cast<std::size_t>(std::min<double>(estimate, kWindowBytes)), window));
    fetched_bytes += window.memory.back().size();
  }
  window.start = std::max(window.start, start);
  std::ranges::reverse(window.batches);
  // A little less than a fetch returns, so that one is usually enough.
  const double growth = std::min<double>(
      kWindowGrowth, 0.9 * kWindowBytes / static_cast<double>(window.stored_bytes + 1));
  next_offsets_ = static_cast<std::int64_t>(
      std::clamp(growth * static_cast<double>(end - window.start), 1.0, 0x1p62));
  window.stored_bytes += discarded_bytes;
  return window;
}

}  // namespace millrace::node
