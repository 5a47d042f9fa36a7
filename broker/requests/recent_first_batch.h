#pragma once

#include "broker/limits.h"
#include "proto/kafka/records/batch_header.h"

namespace millrace::broker {

/// The last batch with sequence 0 that a client has sent on one connection.
///
/// A partition accepts any sequence from an unknown producer, since it may have expired the
/// producer's state. But if it accepted the second batch after the first was rejected (for example
/// because the topic was not known yet), every retry of the first batch would be out of order until
/// the producer gave up.
class RecentFirstBatch {
 public:
  /// To be called for every batch, rejected or not. Returns whether the batch comes shortly after a
  /// first batch of the same producer.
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
