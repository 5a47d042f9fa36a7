#include "broker/transactions/transaction.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "broker/limits.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;
using kafka::ProducerIdAndEpoch;

ProducerEpoch epoch_after(ProducerEpoch epoch) {
  return ProducerEpoch(static_cast<std::int16_t>(epoch.value() + 1));
}

bool is_current(const Transaction& transaction, const ProducerIdAndEpoch& producer) {
  return producer == transaction.producer && producer.epoch <= kProducerEpochMax;
}

bool is_previous(const Transaction& transaction, const ProducerIdAndEpoch& producer) {
  return producer.id != kNoProducerId && producer == transaction.previous;
}

std::size_t count_new(const Transaction& transaction, const AddPartitions& request) {
  return static_cast<std::size_t>(std::ranges::count_if(request.partitions, [&](const auto& each) {
    return !transaction.partitions.contains(each.first);
  }));
}

KafkaError error_of_wrong_producer(const Transaction* current, const ProducerIdAndEpoch& producer) {
  const bool has_had_id =
      current != nullptr && producer.id != kNoProducerId &&
      (producer.id == current->producer.id || producer.id == current->previous.id);
  return has_had_id ? KafkaError::kProducerFenced : KafkaError::kInvalidProducerIdMapping;
}

Transaction prepared(Transaction transaction, bool is_commit, bool raises_epoch, TimestampMs now) {
  transaction.state =
      is_commit ? TransactionState::kPrepareCommit : TransactionState::kPrepareAbort;
  transaction.changed_at = now;
  transaction.has_new_epoch = raises_epoch;
  if (raises_epoch) {
    transaction.previous = transaction.producer;
    transaction.producer.epoch = epoch_after(transaction.producer.epoch);
  }
  return transaction;
}

TransactionDecision decide_one(const Transaction* current, const InitProducer& request,
                               TimestampMs now) {
  Transaction next;
  next.producer = {request.unused_id, ProducerEpoch(0)};
  next.previous = request.expected;
  next.timeout_ms = request.timeout_ms;
  next.changed_at = now;
  if (current == nullptr) return {.next = std::move(next)};
  const bool is_repeated = is_previous(*current, request.expected);
  if (request.expected.id != kNoProducerId && !is_repeated &&
      !is_current(*current, request.expected))
    return {KafkaError::kProducerFenced};
  if (current->is_ongoing()) {
    Transaction aborted = prepared(*current, false, true, now);
    aborted.previous = request.expected;
    return {.next = std::move(aborted), .is_decided_again = true};
  }
  if (is_repeated && current->producer.epoch <= kProducerEpochMax) {
    next.producer = current->producer;
  } else if (current->producer.epoch < kProducerEpochMax) {
    next.producer = {current->producer.id, epoch_after(current->producer.epoch)};
  }
  return {.next = std::move(next)};
}

TransactionDecision decide_one(const Transaction* current, const AddPartitions& request,
                               TimestampMs now) {
  if (const KafkaError error = error_of_adding(current, request); error != KafkaError::kNone)
    return {error};
  if (count_new(*current, request) == 0) return {};
  Transaction next = *current;
  add_partitions(next, request, now);
  return {.next = std::move(next)};
}

TransactionDecision decide_one(const Transaction* current, const EndTransaction& request,
                               TimestampMs now) {
  const bool is_repeated =
      current != nullptr && request.raises_epoch && is_previous(*current, request.producer);
  if (!is_repeated && (current == nullptr || !is_current(*current, request.producer)))
    return {error_of_wrong_producer(current, request.producer)};
  const bool has_same_result =
      current->state ==
      (request.is_commit ? TransactionState::kCompleteCommit : TransactionState::kCompleteAbort);
  if (has_same_result && (is_repeated || !request.raises_epoch)) {
    Transaction next = *current;
    // The epoch bump of a timeout has exhausted the epochs.
    if (next.producer.epoch > kProducerEpochMax)
      next.producer = {request.unused_id, ProducerEpoch(0)};
    return {.next = std::move(next)};
  }
  if (is_repeated) {
    // A commit comes too late only after a timeout, and INVALID_TXN_STATE would end Kafka Streams.
    return {current->state == TransactionState::kCompleteCommit ? KafkaError::kInvalidTxnState
                                                                : KafkaError::kProducerFenced};
  }
  // A producer that does not know whether its first batch arrived aborts, to get a new epoch.
  const bool aborts_nothing = request.raises_epoch && !request.is_commit;
  if (!current->is_ongoing() && !aborts_nothing) return {KafkaError::kInvalidTxnState};
  Transaction next = prepared(*current, request.is_commit, request.raises_epoch, now);
  if (next.producer.epoch > kProducerEpochMax) next.next_producer_id = request.unused_id;
  return {.next = std::move(next)};
}

}  // namespace

std::string_view name_of(TransactionState state) {
  constexpr std::array kNames{"Empty",        "Ongoing",        "PrepareCommit",
                              "PrepareAbort", "CompleteCommit", "CompleteAbort"};
  return kNames.at(static_cast<std::size_t>(state));
}

ProducerIdAndEpoch Transaction::next_producer() const {
  if (next_producer_id == kNoProducerId) return producer;
  return {next_producer_id, ProducerEpoch(0)};
}

KafkaError error_of_adding(const Transaction* current, const AddPartitions& request) {
  if (current == nullptr || !is_current(*current, request.producer))
    return error_of_wrong_producer(current, request.producer);
  const std::size_t added = count_new(*current, request);
  if (added > 0 && request.only_verifies) return KafkaError::kInvalidTxnState;
  if (current->partitions.size() + added > kTransactionPartitionsMax)
    return KafkaError::kPolicyViolation;
  return KafkaError::kNone;
}

void add_partitions(Transaction& transaction, const AddPartitions& request, TimestampMs now) {
  if (count_new(transaction, request) == 0) return;
  transaction.partitions.insert(request.partitions.begin(), request.partitions.end());
  if (!transaction.is_ongoing()) transaction.started_at = now;
  transaction.state = TransactionState::kOngoing;
  transaction.previous = {};
  transaction.changed_at = now;
}

TransactionDecision decide(const Transaction* current, const TransactionRequest& request,
                           TimestampMs now) {
  CHECK(current == nullptr || !current->is_ending());
  return std::visit([&](const auto& one) { return decide_one(current, one, now); }, request);
}

Transaction timed_out(Transaction transaction, TimestampMs now) {
  CHECK(transaction.is_ongoing());
  return prepared(std::move(transaction), false, true, now);
}

Transaction completed(Transaction transaction, TimestampMs now) {
  CHECK(transaction.is_ending());
  transaction.state = transaction.state == TransactionState::kPrepareCommit
                          ? TransactionState::kCompleteCommit
                          : TransactionState::kCompleteAbort;
  transaction.producer = transaction.next_producer();
  transaction.next_producer_id = kNoProducerId;
  transaction.partitions.clear();
  transaction.changed_at = now;
  return transaction;
}

}  // namespace millrace::broker
