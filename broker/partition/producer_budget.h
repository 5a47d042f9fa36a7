#pragma once

#include <map>
#include <memory>

#include "broker/partition/partition.h"

namespace millrace::broker {

/// Counts the producers that the replicas of one shard remember, and keeps them within the shard's
/// share of millrace.producers.bytes. Owned by the PartitionHost.
class ProducerBudget {
 public:
  using Partitions = std::map<TopicPartitionId, std::unique_ptr<Partition>>;

  explicit ProducerBudget(std::size_t producers_max) : producers_max_(producers_max) {}

  /// To be called after every event of a partition.
  void count(Partition& partition);
  void forget(Partition& partition);
  void enforce(const Partitions& partitions);

  [[nodiscard]] std::size_t producers() const { return producers_; }
  /// Includes the evictions for millrace.producers.per.partition.max.
  [[nodiscard]] std::uint64_t evictions() const { return evictions_; }
  [[nodiscard]] std::uint64_t aborted_bytes() const { return aborted_bytes_; }

 private:
  const std::size_t producers_max_;
  std::size_t producers_ = 0;
  std::size_t remaining_ =
      0;  // the fewest since the last eviction; open transactions may exceed the limit
  std::uint64_t evictions_ = 0;
  std::uint64_t aborted_bytes_ = 0;
};

}  // namespace millrace::broker
