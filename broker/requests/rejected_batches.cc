#include "broker/requests/rejected_batches.h"

#include "broker/limits.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

bool is_retried(KafkaError error) {
  return error == KafkaError::kNotLeaderOrFollower || error == KafkaError::kNotEnoughReplicas ||
         error == KafkaError::kRequestTimedOut || error == KafkaError::kKafkaStorageError;
}

}  // namespace

KafkaError RejectedBatches::on_result(TopicPartitionId partition, Sequence sequence,
                                      KafkaError error, MonotonicTime now) {
  if (is_retried(error)) {
    remember(partition, sequence, now);
    return error;
  }
  const auto found = latest_.find(partition);
  if (found == latest_.end()) return error;
  const Rejected rejected = found->second;
  if (sequence == rejected.sequence || now >= rejected.until) {
    latest_.erase(found);
    return error;
  }
  const bool is_gap_behind =
      error == KafkaError::kOutOfOrderSequenceNumber && sequence > rejected.sequence;
  return is_gap_behind ? KafkaError::kNotLeaderOrFollower : error;
}

void RejectedBatches::remember(TopicPartitionId partition, Sequence sequence, MonotonicTime now) {
  if (latest_.size() >= kRejectedBatchesMax && !latest_.contains(partition))
    latest_.erase(latest_.begin());
  latest_[partition] = {sequence, now + kRejectedBatchMemory};
}

}  // namespace millrace::broker
