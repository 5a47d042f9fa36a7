#pragma once

#include <cstddef>
#include <vector>

#include "base/ids.h"
#include "proto/kafka/records/batch_header.h"

namespace millrace::storage {

/// The newest ranges of a log's offsets in which a consumer finds no record: transaction markers
/// and the records of aborted transactions. A group that commits the offset after its last record
/// points into such a range, and has read everything. The ranges outlive their segments. Owned by
/// the ProducerState.
class RecentMarkers {
 public:
  /// Older ranges are forgotten, and their offsets count as records again. The range that leads up
  /// to the log start is never forgotten: consumers may still fetch at its offsets.
  static constexpr std::size_t kRangesMax = 16;
  /// The limit for runs of batches of open transactions, and for ranges while a transaction is
  /// open: an abort may merge them.
  static constexpr std::size_t kRangesWhileOpenMax = 128;

  struct Range {
    Offset begin;
    Offset end;
    Offset last_marker = kNoOffset;  // the latest marker that formed this range
    friend bool operator==(const Range& a, const Range& b) {
      return a.begin == b.begin && a.end == b.end;
    }
  };

  /// To be called for each transactional batch, in the order of the log. `open_from` is the first
  /// offset of the transaction that the batch belongs to; kNoOffset for a marker without records.
  void on_records(const kafka::BatchHeader& header, Offset open_from);
  void on_marker(Offset offset, Offset open_from, bool is_commit);
  void set_log_start(Offset offset) { log_start_ = offset; }
  /// Forgets the batches at and after `end`.
  void truncate(Offset end);
  /// Requires: sorted, not adjacent, and at most kRangesMax.
  void restore(std::vector<Range> ranges);

  /// The first offset at or after `offset` that is in no range.
  [[nodiscard]] Offset skip_forward(Offset offset) const;
  /// The lowest offset from which all offsets below `end` are in a range; `end` without any.
  [[nodiscard]] Offset skip_backward(Offset end) const;
  /// The ranges that a snapshot holds: kRangesMax at most.
  [[nodiscard]] std::vector<Range> ranges() const;

 private:
  /// Consecutive batches of one open transaction.
  struct OpenRun {
    Offset open_from;
    Range range;
  };
  void add(Range range);
  void forget_oldest(std::vector<Range>& ranges, std::size_t kept) const;

  std::vector<Range> ranges_;  // sorted
  std::vector<OpenRun> open_;  // sorted
  Offset log_start_{0};
};

}  // namespace millrace::storage
