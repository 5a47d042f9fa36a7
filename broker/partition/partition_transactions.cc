#include <fmt/format.h>

#include "broker/partition/partition.h"
#include "broker/planted.h"

/// What a leader checks before it appends a transactional batch or a marker.
namespace millrace::broker {

namespace {

/// Whatever may pass is told as a lack of replicas, which every producer retries.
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

}  // namespace

Offset Partition::last_stable_offset() const {
  if (!log_ || planted(Bug::kOpenRead)) return high_watermark_;
  return log_->last_stable_offset(high_watermark_);
}

std::optional<OpenTransaction> Partition::oldest_transaction() const {
  if (!log_ || log_->producers().open_transactions().empty()) return std::nullopt;
  const auto& [first_offset, producer] = *log_->producers().open_transactions().begin();
  return OpenTransaction{producer, first_offset, log_->producers().find(producer)->open_since};
}

/// Not where the transaction is open here, nor where the log refuses the batch or has it already.
bool Partition::needs_verification(const kafka::BatchHeader& header) const {
  if (planted(Bug::kLateBatchUnverified)) return false;
  if (verification_.has_parked(header.producer_id)) return true;
  const storage::ProducerEntry* const known = log_->producers().find(header.producer_id);
  if (known != nullptr && known->is_in_transaction() && known->epoch == header.producer_epoch)
    return false;
  if (planted(Bug::kOldEpochUnverified) && known != nullptr && header.producer_epoch < known->epoch)
    return false;
  const auto duplicate = log_->producers().check(header);
  return duplicate && !*duplicate;
}

Status Partition::check_parking(const AppendRequest& ask) const {
  const kafka::BatchHeader& header = ask.batch.header;
  if (!verification_.has_room())
    return fail(ErrorCode::kLimitReached,
                "too many batches wait for their coordinators; try again");
  const bool is_first = !verification_.has_parked(header.producer_id) &&
                        log_->producers().find(header.producer_id) == nullptr;
  // With transaction version 2 each transaction has an epoch, and so sequences, of its own.
  const bool skips = ask.transaction->adds_partition ? header.base_sequence > Sequence(0)
                                                     : verification_.overtakes_refused(header);
  if (!is_first || !skips) return {};
  return fail(ErrorCode::kOutOfOrderSequence,
              fmt::format("producer {} sent sequence {} before its first batch",
                          header.producer_id.value(), header.base_sequence.value()));
}

void Partition::park(AppendRequest ask, Now now, ShardOutput& outbox) {
  if (const Status allowed = check_parking(ask); !allowed)
    return refuse(ask, allowed.error(), outbox);
  verification_.park(std::move(ask), now.mono);
  ask_coordinators(outbox);
}

void Partition::ask_coordinators(ShardOutput& outbox) {
  for (auto& [number, claim, producer] : verification_.take_questions()) {
    outbox.replica_messages.emplace_back(
        claim.coordinator_node,
        TransactionMessage{
            claim.coordinator, kNoLeaderEpoch, number, id_, role_.leader_epoch,
            VerifyPartition{std::move(claim.transactional_id), producer, claim.adds_partition}});
  }
}

void Partition::on_replica(NodeId /*from*/, const TransactionMessage& message, Now now,
                           ShardOutput& outbox) {
  const auto* const verified = std::get_if<PartitionVerified>(&message.body);
  if (verified == nullptr || message.leader_epoch != role_.leader_epoch) return;
  std::vector<AppendRequest> answered = verification_.take_answered(message.session, now.mono);
  if (answered.empty()) return;
  const auto* const known = log_->producers().find(answered.front().batch.header.producer_id);
  // A coordinator that was replaced may not know that the transaction has ended.
  const bool is_replaced = known != nullptr && message.sender_epoch < known->coordinator_epoch;
  const auto error = is_replaced ? kafka::KafkaError::kNotCoordinator : verified->error;
  if (error == kafka::KafkaError::kNone) {
    for (AppendRequest& ask : answered) {
      if (Status allowed = check_append(ask); !allowed) {
        refuse(ask, std::move(allowed).error(), outbox);
      } else {
        store(std::move(ask), now, outbox);
      }
    }
  } else {
    refuse_parked(answered, error, now.mono, outbox);
  }
  ask_coordinators(outbox);
}

void Partition::refuse_parked(const std::vector<AppendRequest>& parked, kafka::KafkaError why,
                              MonotonicTime now, ShardOutput& outbox) {
  const Error error = error_of_verification(why);
  for (const AppendRequest& ask : parked) {
    const bool is_new = log_->producers().find(ask.batch.header.producer_id) == nullptr;
    if (is_new && error.code == ErrorCode::kNotEnoughReplicas)
      verification_.note_refused(ask.batch.header, now);
    refuse(ask, error, outbox);
  }
}

void Partition::fail_parked(const Error& error, ShardOutput& outbox) {
  for (const AppendRequest& ask : verification_.take_expired(MonotonicTime::max()))
    refuse(ask, error, outbox);
}

Status Partition::check_marker(const WriteMarker& write) const {
  const kafka::TransactionMarker& marker = write.marker;
  const storage::ProducerEntry* const known = log_->producers().find(marker.producer.id);
  if (known == nullptr) return {};
  const bool is_of_earlier_transaction =
      marker.producer.epoch < known->epoch ||
      (write.has_new_epoch && marker.producer.epoch == known->epoch && known->is_in_transaction());
  if (is_of_earlier_transaction) {
    return fail(ErrorCode::kInvalidProducerEpoch,
                fmt::format("producer {} has written with epoch {} since",
                            marker.producer.id.value(), known->epoch.value()));
  }
  if (marker.coordinator_epoch >= known->coordinator_epoch) return {};
  return fail(ErrorCode::kTransactionCoordinatorFenced,
              fmt::format("the marker has coordinator epoch {}, and epoch {} was seen",
                          marker.coordinator_epoch.value(), known->coordinator_epoch.value()));
}

}  // namespace millrace::broker
