#include "broker/requests/rejected_batches.h"

#include "broker/limits.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

bool is_retried(KafkaError error) {
  return error == KafkaError::kNotLeaderOrFollower || error == KafkaError::kNotEnoughReplicas ||
         error == KafkaError::kRequestTimedOut || error == KafkaError::kKafkaStorageError;
}

/// Sequences wrap around from 2^31 - 1 to 0.
bool is_after(Sequence later, Sequence earlier) {
  constexpr std::uint32_t kSequences = 1U << 31;
  const std::uint32_t distance =
      (static_cast<std::uint32_t>(later.value()) - static_cast<std::uint32_t>(earlier.value())) %
      kSequences;
  return distance > 0 && distance < kSequences / 2;
}

}  // namespace

KafkaError RejectedBatches::on_result(const Batch& batch, KafkaError error, MonotonicTime now) {
  const std::pair key(batch.partition, batch.producer);
  if (is_retried(error)) {
    if (latest_.size() >= kRejectedBatchesMax && !latest_.contains(key))
      latest_.erase(latest_.begin());
    latest_[key] = {batch.sequence, now + kRejectedBatchMemory};
    return error;
  }
  const auto found = latest_.find(key);
  if (found == latest_.end()) return error;
  const Rejected rejected = found->second;
  if (batch.sequence == rejected.sequence || now >= rejected.until) {
    latest_.erase(found);
    return error;
  }
  const bool is_gap_behind =
      error == KafkaError::kOutOfOrderSequenceNumber && is_after(batch.sequence, rejected.sequence);
  return is_gap_behind ? KafkaError::kNotLeaderOrFollower : error;
}

}  // namespace millrace::broker
