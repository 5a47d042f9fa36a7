#pragma once

#include <cstdint>
#include <vector>

#include "broker/shard_config.h"

namespace millrace::node {

/// Predicts how the logs of a node grow: each at its present rate, until its retention stops it. A
/// value type.
class DiskForecast {
 public:
  void add(const broker::PartitionStats& replica);
  void merge(const DiskForecast& other);

  /// Returns infinity if retention stops the logs first.
  [[nodiscard]] double seconds_until_full(std::uint64_t free_bytes) const;
  /// Returns the bytes that the logs add within this time.
  [[nodiscard]] double growth_within(double seconds) const;

 private:
  struct Growth {
    double seconds;
    double bytes_per_second;
  };
  std::vector<Growth> growing_;
};

}  // namespace millrace::node
