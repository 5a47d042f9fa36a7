#pragma once

#include "broker/limits.h"
#include "proto/kafka/records/batch_header.h"

namespace millrace::broker {

/// The last batch with sequence 0 that a connection has carried.
///
/// A partition takes any sequence from a producer that it does not know, as it may have forgotten
/// it. But if it took the second batch after the first was refused, say because the topic was not
/// known yet, every retry of the first would be out of order until the producer gave it up.
class RecentFirstBatch {
 public:
  /// Told of every batch, refused or not. Returns whether this one comes shortly after a first
  /// batch of its producer.
  bool on_batch(const kafka::BatchHeader& header, MonotonicTime now) {
    if (header.producer_id == kNoProducerId || header.base_sequence == kNoSequence) return false;
    if (header.base_sequence != Sequence(0)) return header.producer_id == producer_ && now < until_;
    producer_ = header.producer_id;
    until_ = now + kFirstBatchMemory;
    return false;
  }

 private:
  ProducerId producer_ = kNoProducerId;
  MonotonicTime until_;
};

}  // namespace millrace::broker
