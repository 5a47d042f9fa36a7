#pragma once

#include <vector>

#include "node/console/records/scan_source.h"
#include "proto/kafka/records/batch_run.h"

namespace millrace::node {

inline constexpr std::size_t kWindowBytes = 1 << 20;
/// A window that has reached this size before its last fetch is replaced by a smaller one.
inline constexpr std::size_t kWindowBytesMax = 4 << 20;

/// All batches with committed records from `start` to `end`. The outer ones may reach beyond that.
struct BatchWindow {
  Offset start;
  Offset end;
  std::vector<kafka::BatchView> batches{};  // in the order of the scan
  std::vector<SharedBytes> memory{};
  std::size_t stored_bytes = 0;  // including markers, aborted batches and discarded windows
};

/// Reads a partition in windows that grow from one batch to about kWindowBytes. A log can be read
/// only forward, so a backward scan estimates where a window begins from the batches that it has
/// seen.
class WindowReader {
 public:
  explicit WindowReader(PartitionIndex partition) : partition_(partition) {}

  /// These return the first or last part of the range, with at least one offset. Requires: start <
  /// end.
  Result<BatchWindow> read_first(ScanSource& source, Offset start, Offset end);
  Result<BatchWindow> read_last(ScanSource& source, Offset start, Offset end);

 private:
  /// Adds the batches of one fetch, and returns the offset after them.
  Result<Offset> extend(ScanSource& source, Offset from, std::size_t bytes_max,
                        BatchWindow& window);

  PartitionIndex partition_;
  std::size_t next_bytes_ = 1;
  std::int64_t next_offsets_ = 1;
  double bytes_per_offset_ = 0;
  std::size_t batch_bytes_ = 1;
};

}  // namespace millrace::node
