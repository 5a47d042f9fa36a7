#pragma once

#include "broker/limits.h"
#include "proto/kafka/records/batch_header.h"

namespace millrace::broker {

/// The last batch with sequence 0 that a client has sent on one connection.
///
/// A partition leader accepts any sequence from an unknown producer, because the producer's state
/// may have expired. Suppose that a producer's first batch is rejected (for example because the
/// topic is not known yet) and its second batch is accepted: every retry of the first batch would
/// then be out of order. This class recognizes such a second batch.
class RecentFirstBatch {
 public:
  /// Returns whether this batch closely follows its producer's first batch (base sequence 0): its
  /// own base sequence is not 0, and the remembered first batch has the same producer id and
  /// arrived less than kFirstBatchMemory ago. A batch with base sequence 0 replaces the remembered
  /// one. The Produce handler must call this for every batch, even a rejected one.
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
