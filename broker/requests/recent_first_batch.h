#pragma once

#include <algorithm>
#include <vector>

#include "broker/limits.h"
#include "proto/kafka/records/batch_header.h"

namespace millrace::broker {

/// The producers that have recently sent a batch with sequence 0 on one connection. There may be
/// several behind a proxy.
///
/// A partition leader accepts any sequence from an unknown producer, because the producer's state
/// may have expired. Suppose that a producer's first batch is rejected (for example because the
/// topic is not known yet) and its second batch is accepted: every retry of the first batch would
/// then be out of order. This class recognizes such a second batch.
class RecentFirstBatch {
 public:
  /// Returns whether this batch closely follows its producer's first batch: its own base sequence
  /// is not 0, and a batch of the same producer id with base sequence 0 arrived less than
  /// kFirstBatchMemory ago. The Produce handler must call this for every batch, even a rejected
  /// one.
  bool on_batch(const kafka::BatchHeader& header, MonotonicTime now) {
    if (header.producer_id == kNoProducerId || header.base_sequence == kNoSequence) return false;
    std::erase_if(producers_, [&](const Producer& each) { return each.until <= now; });
    const auto known = std::ranges::find(producers_, header.producer_id, &Producer::id);
    if (header.base_sequence != Sequence(0)) return known != producers_.end();
    if (known != producers_.end()) producers_.erase(known);
    if (producers_.size() == kFirstBatchesMax) producers_.erase(producers_.begin());
    producers_.push_back({header.producer_id, now + kFirstBatchMemory});
    return false;
  }

 private:
  struct Producer {
    ProducerId id;
    MonotonicTime until;
  };

  std::vector<Producer> producers_;  // oldest first
};

}  // namespace millrace::broker
