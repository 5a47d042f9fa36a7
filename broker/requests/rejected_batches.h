#pragma once

#include <map>
#include <utility>

#include "base/clock.h"
#include "base/ids.h"
#include "proto/kafka/errors/kafka_error.h"

namespace millrace::broker {

/// The idempotent batches of one connection that have failed with a retriable error and have not
/// been retried with success: the latest one of each partition and producer.
///
/// A producer has up to five batches in flight. If one is rejected, and the cause ends before the
/// next one arrives, that next batch has a gap in its sequence. Kafka responds with
/// OUT_OF_ORDER_SEQUENCE_NUMBER. librdkafka then bumps its producer epoch and sends all its
/// unacknowledged batches again, of all partitions, so the ones that were stored become duplicates
/// (librdkafka issue 4953). A retriable error for such a batch keeps the epoch.
class RejectedBatches {
 public:
  struct Batch {
    TopicPartitionId partition;
    ProducerId producer;
    Sequence sequence;  // the base sequence
  };

  /// Takes the result of a batch, and returns the error for the
  /// response. That is `error`, except that a gap behind a rejected batch becomes retriable. If the
  /// producer never sends the rejected batch again, the gap is reported after kRejectedBatchMemory.
  kafka::KafkaError on_result(const Batch& batch, kafka::KafkaError error, MonotonicTime now);
  [[nodiscard]] std::size_t size() const { return latest_.size(); }

 private:
  struct Rejected {
    Sequence sequence;
    MonotonicTime until;
  };

  std::map<std::pair<TopicPartitionId, ProducerId>, Rejected> latest_;  // see kRejectedBatchesMax
};

}  // namespace millrace::broker
