#include "broker/partition/transaction_checks.h"

#include <fmt/format.h>

#include "broker/limits.h"
#include "broker/planted.h"

namespace millrace::broker {

bool needs_verification(const storage::ProducerState& producers,
                        const TransactionVerification& verification,
                        const kafka::BatchHeader& header) {
  if (planted(Bug::kLateBatchUnverified)) return false;
  if (verification.has_queued(header.producer_id)) return true;
  const storage::ProducerEntry* const known = producers.find(header.producer_id);
  if (known != nullptr && known->is_in_transaction() && known->epoch == header.producer_epoch)
    return false;
  if (planted(Bug::kOldEpochUnverified) && known != nullptr && header.producer_epoch < known->epoch)
    return false;
  const auto duplicate = producers.check(header);
  return duplicate && !*duplicate;
}

Status check_may_wait(const storage::ProducerState& producers,
                      const TransactionVerification& verification, const AppendRequest& request) {
  const kafka::BatchHeader& header = request.batch.header;
  if (!verification.has_room())
    return fail(ErrorCode::kLimitReached,
                "too many batches wait for their transaction coordinators; try again");
  const bool is_first =
      !verification.has_queued(header.producer_id) && producers.find(header.producer_id) == nullptr;
  // With transaction version 2 each transaction has its own epoch, so its sequences start at 0.
  const bool skips = request.transaction->adds_partition ? header.base_sequence > Sequence(0)
                                                         : verification.overtakes_rejected(header);
  if (!is_first || !skips) return {};
  return fail(ErrorCode::kOutOfOrderSequence,
              fmt::format("producer {} sent sequence {} before its first batch",
                          header.producer_id.value(), header.base_sequence.value()));
}

Status check_marker(const storage::ProducerState& producers, const WriteMarker& write) {
  const kafka::TransactionMarker& marker = write.marker;
  const storage::ProducerEntry* const known = producers.find(marker.producer.id);
  if (known == nullptr) return {};
  const bool is_of_earlier_transaction =
      marker.producer.epoch < known->epoch ||
      (write.has_new_epoch && marker.producer.epoch == known->epoch && known->is_in_transaction());
  if (is_of_earlier_transaction) {
    return fail(ErrorCode::kInvalidProducerEpoch,
                fmt::format("producer {} has since written with epoch {}",
                            marker.producer.id.value(), known->epoch.value()));
  }
  if (marker.coordinator_epoch >= known->coordinator_epoch) return {};
  return fail(
      ErrorCode::kTransactionCoordinatorFenced,
      fmt::format("the marker has coordinator epoch {}, but the partition has seen epoch {}",
                  marker.coordinator_epoch.value(), known->coordinator_epoch.value()));
}

Error error_of_verification(kafka::KafkaError error) {
  switch (error) {
    case kafka::KafkaError::kProducerFenced:
      return {
          ErrorCode::kInvalidProducerEpoch,
          "the transaction has ended or timed out, or another producer has its transactional id"};
    case kafka::KafkaError::kInvalidProducerIdMapping:
      return {ErrorCode::kInvalidProducerIdMapping,
              "the transactional id is unknown, has expired, or has another producer id"};
    case kafka::KafkaError::kInvalidTxnState:
      return {ErrorCode::kInvalidTxnState, "the partition was not added to an ongoing transaction"};
    case kafka::KafkaError::kPolicyViolation:
      return {ErrorCode::kInvalidTxnState,
              fmt::format("a transaction has at most {} partitions", kTransactionPartitionsMax)};
    default:
      return {ErrorCode::kNotEnoughReplicas,
              "the transaction's coordinator has not confirmed the partition; nothing was stored"};
  }
}

}  // namespace millrace::broker
