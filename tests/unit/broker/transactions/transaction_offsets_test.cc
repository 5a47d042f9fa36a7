#include "proto/kafka/messages/delete_topics.h"
#include "tests/unit/broker/transactions/transactor.h"

/// Offsets that a group commits in a transaction, on one node.
namespace millrace::broker {
namespace {

using std::chrono::seconds;

KafkaError error_of_stable_offset(Fixture& f) {
  kafka::OffsetFetchRequest request;
  request.group_id = kGroup;
  request.topics = {{"orders", {PartitionIndex(1)}, {}}};
  request.require_stable = true;
  return f.broker.ask<kafka::OffsetFetchResponse>(7, request)
      .topics.at(0)
      .partitions.at(0)
      .error_code;
}

TEST_CASE("offsets count when their transaction commits, and are unstable until then") {
  Fixture f;
  Transactor t(f, GENERATE(false, true));
  REQUIRE(f.commit(1) == kOk);
  REQUIRE(t.commit_offset(2) == kOk);
  f.broker.pass(seconds(2));  // for the store
  if (GENERATE(false, true)) f.broker.restart(true);
  REQUIRE(f.committed() == Offset(1));
  REQUIRE(error_of_stable_offset(f) == KafkaError::kUnstableOffsetCommit);
  const bool is_commit = GENERATE(false, true);
  REQUIRE(t.end(is_commit) == kOk);
  for (int life = 0; life < 2; ++life) {
    REQUIRE(error_of_stable_offset(f) == kOk);
    REQUIRE(f.committed() == Offset(is_commit ? 2 : 1));
    f.broker.pass(seconds(2));
    f.broker.restart(true);
  }
}

TEST_CASE("an offset that waits for its marker is deleted with its topic") {
  Fixture f;
  Transactor t(f, GENERATE(false, true));
  if (GENERATE(false, true)) REQUIRE(f.commit(1) == kOk);
  REQUIRE(t.commit_offset(5) == kOk);
  kafka::DeleteTopicsRequest request;
  request.topic_names = {"orders"};
  request.timeout_ms = 1'000;
  REQUIRE(f.broker.ask<kafka::DeleteTopicsResponse>(5, request).responses.at(0).error_code == kOk);
  f.broker.create_topic("orders", 2);
  REQUIRE(t.end(true) == kOk);
  REQUIRE(f.committed() == kNoOffset);
  f.broker.restart(true);
  REQUIRE(f.committed() == kNoOffset);
}

TEST_CASE("of two offsets the later one in the log wins, whichever commits first") {
  Fixture f;
  Transactor first(f, true, "first");
  Transactor second(f, true, "second");
  REQUIRE(first.commit_offset(1) == kOk);
  if (GENERATE(false, true)) {
    REQUIRE(f.commit(2) == kOk);
  } else {
    REQUIRE(second.commit_offset(2) == kOk);
    REQUIRE(second.end(true) == kOk);
  }
  REQUIRE(first.end(true) == kOk);
  REQUIRE(f.committed() == Offset(2));
  f.broker.restart(false);
  REQUIRE(f.committed() == Offset(2));
}

TEST_CASE("a member that was replaced cannot commit offsets in a transaction") {
  Fixture f;
  Member member(f.broker);
  enter(f, member);
  Transactor t(f, true);
  const std::int32_t generation = member.joined.generation_id;
  REQUIRE(t.commit_offset(1, generation - 1, member.id) == KafkaError::kIllegalGeneration);
  REQUIRE(t.commit_offset(1, generation, "another") == KafkaError::kUnknownMemberId);
  REQUIRE(t.commit_offset(1, generation, member.id) == kOk);
  REQUIRE(t.commit_offset(2) == kOk);  // of a producer that names no member
}

}  // namespace
}  // namespace millrace::broker
