#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/partition/messages.h"
#include "broker/share/share_window.h"

namespace millrace::broker {

/// The batches of one read from a partition's log.
class ShareRead {
 public:
  /// Requires: each piece of `fetched.records` holds whole batches.
  explicit ShareRead(const PartitionFetchResult& fetched);

  [[nodiscard]] std::span<const WindowBatch> batches() const { return batches_; }
  /// Returns the batches that the ranges touch, without a copy. Requires: the ranges ascend.
  [[nodiscard]] BytesChain select(std::span<const AcquiredRange> ranges) const;

 private:
  struct Place {
    std::size_t piece = 0;
    std::size_t begin = 0;
    std::size_t end = 0;
  };

  BytesChain bytes_;
  std::vector<WindowBatch> batches_;
  std::vector<Place> places_;  // of each batch
};

/// Estimates from the last read how many bytes hold a number of records, so that a fetch of a few
/// records does not read a megabyte.
class ReadSizeEstimate {
 public:
  void observe(const ShareRead& read, std::size_t bytes);
  /// Includes the rest of the last record's batch.
  [[nodiscard]] std::size_t bytes_for(std::int64_t records) const;

 private:
  double record_bytes_ = 1'000;
  double batch_bytes_ = 0;
};

}  // namespace millrace::broker
