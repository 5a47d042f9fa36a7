#include "broker/transactions/transaction.h"

#include "broker/coordination/coordinator_topics.h"
#include "broker/limits.h"
#include "broker/transactions/transaction_records.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using enum TransactionState;
using kafka::KafkaError;

const TimestampMs kNow(5'000);
const TransactionPartitions kOnePartition{{{TopicId(Uuid({1})), PartitionIndex(0)}, "t"}};

kafka::ProducerIdAndEpoch producer(std::int16_t epoch, std::int64_t id = 7) {
  return {ProducerId(id), ProducerEpoch(epoch)};
}

/// A transaction of producer 7 at epoch 3. Its previous epoch is 2 unless it is ongoing.
Transaction in_state(TransactionState state) {
  Transaction transaction;
  transaction.state = state;
  transaction.producer = producer(3);
  transaction.timeout_ms = 1'000;
  if (state == kOngoing) {
    transaction.partitions = kOnePartition;
  } else {
    transaction.previous = producer(2);
  }
  return transaction;
}

Transaction after(const Transaction& before, const TransactionRequest& request) {
  const TransactionDecision decision = decide(&before, request, kNow);
  REQUIRE(decision.error == KafkaError::kNone);
  REQUIRE(decision.next);
  return decision.next->is_ending() ? completed(*decision.next, kNow) : *decision.next;
}

TEST_CASE("EndTxn is decided by state, result, version and epoch") {
  struct Case {
    TransactionState state;
    bool is_commit;
    bool raises_epoch;
    std::int16_t epoch;
    KafkaError error;
    TransactionState next = kEmpty;
  };
  constexpr auto kOk = KafkaError::kNone;
  constexpr auto kState = KafkaError::kInvalidTxnState;
  constexpr auto kFenced = KafkaError::kProducerFenced;
  const std::vector<Case> cases{
      {kOngoing, true, false, 3, kOk, kPrepareCommit},
      {kOngoing, false, true, 3, kOk, kPrepareAbort},
      {kOngoing, true, true, 2, kFenced},
      {kOngoing, true, false, 4, kFenced},
      {kEmpty, false, false, 3, kState},
      {kEmpty, false, true, 3, kOk, kPrepareAbort},
      {kEmpty, true, true, 3, kState},
      {kEmpty, false, true, 2, kFenced},
      {kCompleteCommit, true, false, 3, kOk, kCompleteCommit},
      {kCompleteCommit, false, false, 3, kState},
      {kCompleteCommit, true, false, 2, kFenced},
      {kCompleteCommit, true, true, 3, kState},
      {kCompleteCommit, false, true, 3, kOk, kPrepareAbort},
      {kCompleteCommit, true, true, 2, kOk, kCompleteCommit},
      {kCompleteCommit, false, true, 2, kState},
      {kCompleteAbort, false, true, 2, kOk, kCompleteAbort},
      {kCompleteAbort, true, true, 2, kFenced},
      {kCompleteAbort, false, true, 1, kFenced},
  };
  for (std::size_t i = 0; i < cases.size(); ++i) {
    CAPTURE(i);
    const Case& one = cases[i];
    const Transaction before = in_state(one.state);
    const auto decision =
        decide(&before, EndTransaction{producer(one.epoch), one.is_commit, one.raises_epoch}, kNow);
    REQUIRE(decision.error == one.error);
    REQUIRE(decision.next.has_value() == (one.error == kOk));
    if (!decision.next) continue;
    REQUIRE(decision.next->state == one.next);
    REQUIRE(decision.next->producer ==
            producer(one.raises_epoch && decision.next->is_ending() ? 4 : 3));
  }
}

TEST_CASE("InitProducerId raises the epoch once, however often it is repeated") {
  const InitProducer init{producer(3), 1'000, ProducerId(8)};
  const Transaction raised = after(in_state(kCompleteCommit), init);
  REQUIRE(raised.producer == producer(4));
  REQUIRE(after(raised, init).producer == producer(4));
  // After another instance has started, the first one is fenced with any of its epochs.
  const Transaction taken = after(raised, InitProducer{{}, 1'000, ProducerId(9)});
  REQUIRE(taken.producer == producer(5));
  REQUIRE(decide(&taken, init, kNow).error == KafkaError::kProducerFenced);
  REQUIRE(decide(&taken, InitProducer{producer(4), 1'000, ProducerId(9)}, kNow).error ==
          KafkaError::kProducerFenced);
}

TEST_CASE("a producer gets another id when its epochs are used up") {
  Transaction last = in_state(kOngoing);
  last.producer.epoch = kProducerEpochMax;
  const EndTransaction end{last.producer, true, true, ProducerId(8)};
  const Transaction ending = *decide(&last, end, kNow).next;
  REQUIRE(ending.producer == producer(INT16_MAX));  // of the markers
  REQUIRE(ending.next_producer() == producer(0, 8));
  REQUIRE(after(completed(ending, kNow), end).producer == producer(0, 8));

  const Transaction expired = completed(timed_out(last, kNow), kNow);
  REQUIRE(decide(&expired, AddPartitions{expired.producer, kOnePartition}, kNow).error ==
          KafkaError::kProducerFenced);
  REQUIRE(after(expired, InitProducer{last.producer, 1'000, ProducerId(8)}).producer ==
          producer(0, 8));

  // After the timeout its commit is too late, and its abort gets the new id, also when repeated.
  REQUIRE(decide(&expired, end, kNow).error == KafkaError::kProducerFenced);
  const Transaction aborted =
      after(expired, EndTransaction{last.producer, false, true, ProducerId(8)});
  REQUIRE(aborted.producer == producer(0, 8));
  REQUIRE(after(aborted, EndTransaction{last.producer, false, true, ProducerId(9)}) == aborted);
}

TEST_CASE("partitions are added by the current producer, up to the limit") {
  const Transaction idle = in_state(kEmpty);
  const auto error_of = [&](const AddPartitions& add) { return decide(&idle, add, kNow).error; };
  REQUIRE(decide(nullptr, AddPartitions{producer(3), kOnePartition}, kNow).error ==
          KafkaError::kInvalidProducerIdMapping);
  REQUIRE(error_of({producer(3, 8), kOnePartition}) == KafkaError::kInvalidProducerIdMapping);
  REQUIRE(error_of({producer(2), kOnePartition}) == KafkaError::kProducerFenced);
  REQUIRE(error_of({producer(3), kOnePartition, true}) == KafkaError::kInvalidTxnState);
  AddPartitions many{producer(3), {}};
  for (std::int32_t i = 0; many.partitions.size() <= kTransactionPartitionsMax; ++i)
    many.partitions[{TopicId(Uuid({1})), PartitionIndex(i)}] = "t";
  REQUIRE(error_of(many) == KafkaError::kPolicyViolation);
  const Transaction ongoing = after(idle, AddPartitions{producer(3), kOnePartition});
  REQUIRE(ongoing.is_ongoing());
  REQUIRE(ongoing.started_at == kNow);
}

TEST_CASE("a transaction record keeps every field, and a truncated one is rejected") {
  Transaction transaction = timed_out(in_state(kOngoing), kNow);
  transaction.next_producer_id = ProducerId(9);
  transaction.partitions[{TopicId(Uuid({2})), PartitionIndex(4)}] = "t";
  for (const Transaction& each : {transaction, in_state(kEmpty)}) {
    const KeyedRecord record = encode_transaction_record("id", &each);
    REQUIRE(*decode_transaction_record(record.key.view(), record.value->view()) ==
            TransactionRecord{"id", each});
    for (std::size_t size = 0; size < record.value->size(); ++size)
      REQUIRE_ERROR(decode_transaction_record(record.key.view(), record.value->view().first(size)),
                    ErrorCode::kMalformed);
  }
  REQUIRE_FALSE(encode_transaction_record("id", nullptr).value);
}

TEST_CASE("a transactional id has the partition that Kafka gives it") {
  REQUIRE(transactions_partition_of("a", 50) == PartitionIndex(47));
  REQUIRE(transactions_partition_of("polygenelubricants", 50) == PartitionIndex(0));  // hash -2^31
  REQUIRE(transactions_partition_of("zzzzzz", 50) == PartitionIndex(14));             // -685785664
}

}  // namespace
}  // namespace millrace::broker
