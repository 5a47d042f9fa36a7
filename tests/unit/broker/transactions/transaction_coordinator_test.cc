#include "broker/transactions/transaction_coordinator.h"

#include "broker/limits.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;

struct Coordinating {
  void ask(const std::string& id, TransactionRequest request) {
    coordinator.on_request(id, std::move(request), std::nullopt,
                           [this](const TransactionOutcome& outcome) { ++answers[outcome.error]; });
  }
  /// Completes the coordinator's pending appends, and returns their number.
  std::size_t store(bool is_committed = true) {
    const auto appends = coordinator.take_appends();
    for (const auto& append : appends) coordinator.on_outcome(append.number, is_committed);
    return appends.size();
  }
  void init(const std::string& id) { ask(id, InitProducer{{}, 1'000, ProducerId(7)}); }
  void add(std::int32_t partition) {
    ask("tx", AddPartitions{{ProducerId(7), ProducerEpoch(0)},
                            {{{TopicId(Uuid({1})), PartitionIndex(partition)}, "t"}}});
  }

  TransactionCoordinator coordinator{std::chrono::hours(1)};
  std::map<KafkaError, std::size_t> answers;
};

TEST_CASE("partitions that wait for one record go into the next one together") {
  Coordinating c;
  c.init("tx");
  c.store();
  for (std::int32_t partition = 0; partition < 20; ++partition) c.add(partition);
  REQUIRE(c.store() == 1);
  REQUIRE(c.store() == 1);
  REQUIRE(c.answers[KafkaError::kNone] == 21);
  REQUIRE(c.coordinator.find("tx")->partitions.size() == 20);
}

TEST_CASE("a completion is stored with the next transaction, or alone after a delay") {
  Coordinating c;
  c.init("tx");
  c.store();
  c.add(0);
  c.store();
  c.ask("tx", EndTransaction{.producer = {ProducerId(7), ProducerEpoch(0)}, .is_commit = true});
  c.store();
  REQUIRE(c.coordinator.describe("tx").value().state == TransactionState::kPrepareCommit);
  c.coordinator.on_markers_written("tx");
  REQUIRE(c.store() == 0);
  REQUIRE(c.coordinator.describe("tx").value().state == TransactionState::kCompleteCommit);
  const bool has_next = GENERATE(false, true);
  if (has_next) {
    c.add(1);
  } else {
    c.coordinator.begin({.mono = MonotonicTime() + kTransactionCompletionDelay});
    c.coordinator.on_tick();
  }
  if (GENERATE(false, true)) {
    REQUIRE(c.store(false) == 1);
    if (has_next) c.add(1);
    c.coordinator.begin(
        {.mono = MonotonicTime() + kTransactionCompletionDelay + kTransactionRetry});
    c.coordinator.on_tick();
  }
  REQUIRE(c.store() == 1);
  REQUIRE(c.store() == 0);
  REQUIRE(c.coordinator.find("tx")->state ==
          (has_next ? TransactionState::kOngoing : TransactionState::kCompleteCommit));
  REQUIRE(c.coordinator.find("tx")->partitions.size() == (has_next ? 1 : 0));
}

TEST_CASE("a record that is refused changes nothing") {
  Coordinating c;
  c.init("tx");
  c.store(false);
  REQUIRE(c.answers[KafkaError::kCoordinatorNotAvailable] == 1);
  REQUIRE(c.coordinator.id_count() == 0);
}

TEST_CASE("a coordinator bounds its ids and the requests that wait") {
  Coordinating c;
  c.init("tx");
  for (std::size_t i = 0; i <= kQueuedTransactionRequestsMax; ++i) c.add(0);
  REQUIRE(c.answers[KafkaError::kConcurrentTransactions] == 1);
  for (std::size_t i = 0; i < kTransactionalIdsMax; ++i) c.init(std::to_string(i));
  REQUIRE(c.answers[KafkaError::kPolicyViolation] == 1);
  REQUIRE(c.store() == kTransactionalIdsMax);
}

TEST_CASE("a new id evicts the one that has been idle longest, and no open transaction") {
  Coordinating c;
  const kafka::ProducerIdAndEpoch producer{ProducerId(7), ProducerEpoch(0)};
  std::int64_t now = 0;
  const auto init = [&](const std::string& id) {
    c.coordinator.begin({.wall = TimestampMs(++now)});
    c.init(id);
    c.store();
  };
  const auto begin = [&](const std::string& id) {
    init(id);
    c.ask(id, AddPartitions{producer, {{{TopicId(Uuid({1})), PartitionIndex(0)}, "t"}}});
    c.store();
  };
  const auto commit = [&](const std::string& id) {
    c.ask(id, EndTransaction{.producer = producer, .is_commit = true});
    c.store();
  };
  begin("open");
  begin("ending");
  commit("ending");
  for (std::size_t i = 3; i < kTransactionalIdsMax; ++i) init("sink-" + std::to_string(i));
  begin("last checkpoint");
  commit("last checkpoint");
  c.coordinator.on_markers_written("last checkpoint");
  commit("last checkpoint");
  c.store();
  REQUIRE(c.coordinator.used_ratio() == 1);
  REQUIRE(c.coordinator.take_eviction_count() == 0);

  for (int i = 0; i < 10; ++i) init("new-" + std::to_string(i));
  REQUIRE(c.coordinator.take_eviction_count() == 10);
  REQUIRE(c.coordinator.id_count() == kTransactionalIdsMax);
  REQUIRE(c.coordinator.find("sink-12") == nullptr);
  for (const char* id : {"open", "ending", "sink-13"}) REQUIRE(c.coordinator.find(id) != nullptr);

  // Flink repeats its last commit after a restore.
  const std::size_t succeeded = c.answers[KafkaError::kNone];
  commit("last checkpoint");
  REQUIRE(c.answers == std::map<KafkaError, std::size_t>{{KafkaError::kNone, succeeded + 1}});
}

TEST_CASE("a coordinator bounds the bytes of its ids, and forgotten ones make room") {
  Coordinating c;
  constexpr std::size_t kFitting = kTransactionalIdsBytesMax / kTransactionalIdBytesMax;
  for (const bool is_committed : {false, true}) {
    for (std::size_t i = 0; i <= kFitting; ++i) {
      std::string id = std::to_string(i);
      id.resize(kTransactionalIdBytesMax, '-');
      c.init(id);
    }
    REQUIRE(c.store(is_committed) == kFitting);
  }
  REQUIRE(c.answers[KafkaError::kPolicyViolation] == 2);
}

}  // namespace
}  // namespace millrace::broker
