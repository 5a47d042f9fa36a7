#include "broker/partition/verification.h"

#include "broker/limits.h"
#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::broker {
namespace {

AppendRequest batch(std::int16_t epoch, std::int32_t sequence, std::size_t bytes = 10) {
  AppendRequest ask;
  ask.batch =
      sim::make_batch({.value_bytes = bytes, .producer = 7, .epoch = epoch, .sequence = sequence});
  ask.transaction.emplace();
  return ask;
}

TEST_CASE("a response releases the batches of the epoch that it covers, in order") {
  TransactionVerification verification;
  for (const auto& ask : {batch(1, 0), batch(1, 1), batch(2, 0)}) verification.enqueue(ask, {});
  const auto first = verification.take_requests();
  REQUIRE(first.size() == 1);
  const auto released = verification.take_batches_for(first[0].number, {});
  REQUIRE(released.size() == 2);
  REQUIRE(released[1].batch.header.base_sequence == Sequence(1));
  const auto second = verification.take_requests().at(0);
  REQUIRE(second.producer.epoch == ProducerEpoch(2));
  verification.restart_verification(ProducerId(7));
  REQUIRE(verification.take_batches_for(second.number, {}).empty());
  REQUIRE(verification.take_batches_for(verification.take_requests().at(0).number, {}).size() == 1);
  REQUIRE(verification.empty());
}

TEST_CASE("queued batches are bounded in bytes and time") {
  TransactionVerification verification;
  const AppendRequest large = batch(1, 0, 1 << 19);
  while (verification.has_room()) verification.enqueue(large, {});
  const MonotonicTime end = MonotonicTime() + kVerificationTimeMax;
  REQUIRE(verification.take_expired(end - Duration(1)).empty());
  REQUIRE(verification.take_expired(end).size() == kUnverifiedBytesMax >> 19);
  REQUIRE(verification.has_room());
}

TEST_CASE("a batch does not overtake a new producer's first one that was rejected") {
  TransactionVerification verification;
  for (const std::int32_t sequence : {4, 5})
    verification.record_rejected(batch(1, sequence).batch.header, {});
  REQUIRE(verification.overtakes_rejected(batch(1, 5).batch.header));
  REQUIRE_FALSE(verification.overtakes_rejected(batch(1, 4).batch.header));
  REQUIRE_FALSE(verification.overtakes_rejected(batch(2, 5).batch.header));
  verification.take_expired(MonotonicTime() + kRefusedSequenceMemory);
  REQUIRE(verification.empty());
}

}  // namespace
}  // namespace millrace::broker
