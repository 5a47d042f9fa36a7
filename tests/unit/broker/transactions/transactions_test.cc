#include "broker/limits.h"
#include "proto/kafka/messages/add_offsets_to_txn.h"
#include "proto/kafka/messages/add_partitions_to_txn.h"
#include "proto/kafka/messages/delete_records.h"
#include "proto/kafka/messages/delete_topics.h"
#include "proto/kafka/messages/describe_log_dirs.h"
#include "proto/kafka/messages/describe_transactions.h"
#include "proto/kafka/messages/end_txn.h"
#include "proto/kafka/messages/init_producer_id.h"
#include "proto/kafka/messages/list_transactions.h"
#include "proto/kafka/messages/txn_offset_commit.h"
#include "proto/kafka/messages/write_txn_markers.h"
#include "proto/kafka/records/batch_builder.h"
#include "tests/unit/broker/groups/group_fixture.h"

/// Transactions on one node, as clients see them.
namespace millrace::broker {
namespace {

using kafka::KafkaError;
using std::chrono::seconds;

constexpr auto kOk = KafkaError::kNone;

/// A producer for partition 0 of "orders". With `is_new`, it uses transaction version 2.
struct Transactor {
  Transactor(Fixture& f, bool is_new_protocol, std::string name = "tx")
      : broker(f.broker), is_new(is_new_protocol), id(std::move(name)) {
    kafka::FindCoordinatorRequest find;
    find.key = id;
    find.key_type = 1;
    REQUIRE(broker.ask<kafka::FindCoordinatorResponse>(3, find).error_code == kOk);
    REQUIRE(init(10'000) == kOk);
  }

  KafkaError init(std::int32_t timeout_ms) {
    kafka::InitProducerIdRequest request;
    request.transactional_id = id;
    request.transaction_timeout_ms = timeout_ms;
    const auto response = broker.ask<kafka::InitProducerIdResponse>(5, request);
    if (response.error_code == kOk) producer = {response.producer_id, response.producer_epoch};
    sequence = 0;
    return response.error_code;
  }
  [[nodiscard]] kafka::AddPartitionsToTxnRequest add_request() const {
    return {id, producer.id, producer.epoch, {{"orders", {PartitionIndex(0)}}}};
  }
  KafkaError add(std::int16_t version = 3) {
    const auto response = broker.ask<kafka::AddPartitionsToTxnResponse>(version, add_request());
    return response.results_by_topic_v3_and_below.at(0)
        .results_by_partition.at(0)
        .partition_error_code;
  }
  KafkaError produce(std::int16_t version, bool is_transactional = true) {
    kafka::BatchBuilder builder({.producer_id = producer.id,
                                 .producer_epoch = producer.epoch,
                                 .base_sequence = Sequence(sequence),
                                 .transactional = is_transactional});
    builder.add(broker.now().wall, as_bytes("k"), as_bytes("v"));
    auto request = sim::produce_request({.topic = topic}, version, builder.build());
    request.transactional_id = id;
    const KafkaError error = broker.ask<kafka::ProduceResponse>(version, request)
                                 .responses.at(0)
                                 .partition_responses.at(0)
                                 .error_code;
    if (error == kOk) ++sequence;
    return error;
  }
  void write() {
    if (!is_new) REQUIRE(add() == kOk);
    REQUIRE(produce(is_new ? 12 : 11) == kOk);
  }
  /// Commits an offset of partition 1, as Fixture::commit() does.
  KafkaError commit_offset(std::int64_t offset, std::int32_t generation = -1,
                           const std::string& member = "") {
    const kafka::AddOffsetsToTxnRequest add{id, producer.id, producer.epoch, kGroup};
    if (!is_new) REQUIRE(broker.ask<kafka::AddOffsetsToTxnResponse>(4, add).error_code == kOk);
    const kafka::TxnOffsetCommitRequest request{
        id,           kGroup,
        producer.id,  producer.epoch,
        generation,   member,
        std::nullopt, {{"orders", {{PartitionIndex(1), Offset(offset), kNoLeaderEpoch, ""}}}}};
    return broker.ask<kafka::TxnOffsetCommitResponse>(is_new ? 5 : 4, request)
        .topics.at(0)
        .partitions.at(0)
        .error_code;
  }
  KafkaError end(bool is_commit) {
    const auto response = broker.ask<kafka::EndTxnResponse>(
        is_new ? 5 : 4, kafka::EndTxnRequest{id, producer.id, producer.epoch, is_commit});
    if (is_new && response.error_code == kOk) {
      producer = {response.producer_id, response.producer_epoch};
      sequence = 0;
    }
    return response.error_code;
  }
  kafka::DescribeTransactionsResponse::TransactionState describe() {
    return broker
        .ask<kafka::DescribeTransactionsResponse>(0, kafka::DescribeTransactionsRequest{{id}})
        .transaction_states.at(0);
  }

  sim::BrokerHarness& broker;
  bool is_new;
  std::string id;
  std::string topic = "orders";  // of produce()
  kafka::ProducerIdAndEpoch producer;
  std::int32_t sequence = 0;
};

kafka::FetchResponse::PartitionData read_committed(Fixture& f, std::int64_t offset = 0) {
  auto request = sim::fetch_request({{.topic = "orders", .offset = offset}}, 12);
  request.isolation_level = 1;
  return f.broker.ask<kafka::FetchResponse>(12, request).responses.at(0).partitions.at(0);
}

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

TEST_CASE("a consumer gets no batch without records, except one that ends the log") {
  Fixture f(1, {{"log.cleaner.backoff.ms", "100"}});
  f.broker.create_topic("state", 1,
                        {{"cleanup.policy", "compact"},
                         {"segment.bytes", "100"},
                         {"segment.ms", "1000"},
                         {"delete.retention.ms", "0"},
                         {"min.cleanable.dirty.ratio", "0"}});
  Transactor writer(f, true);
  writer.topic = "state";
  constexpr int kTransactions = 4;
  for (int i = 0; i < kTransactions; ++i) {
    writer.write();
    REQUIRE(writer.end(i < kTransactions - 1) == kOk);
  }
  for (int pass = 0; pass < 3; ++pass) {  // a marker is emptied by a later pass than its records
    writer.write();
    REQUIRE(writer.end(false) == kOk);
    f.broker.pass(seconds(40));
  }
  const Offset end = sim::list_offset(f.broker, "state", -1).offset;
  const Offset last_committed(std::int64_t{2} * (kTransactions - 2));
  for (Offset from(0); from < end; from = from + 1) {
    const auto batches = sim::batches_in(
        sim::fetch(f.broker, {.topic = "state", .offset = from.value()}, 12).records);
    REQUIRE_FALSE(batches.empty());
    if (from <= last_committed) REQUIRE(batches.front().base_offset == last_committed);
    for (const kafka::BatchHeader& batch : batches) {
      if (batch.record_count > 0) continue;
      REQUIRE(batch.end_offset() == end);
      REQUIRE_FALSE(batch.is_control());
    }
  }
}

TEST_CASE("read_committed stops at an open transaction, and lists aborted ones") {
  Fixture f;
  Transactor t(f, GENERATE(false, true));
  t.write();
  REQUIRE(t.end(true) == kOk);
  t.write();
  if (GENERATE(false, true)) f.broker.restart(true);
  REQUIRE(read_committed(f).last_stable_offset == Offset(2));
  REQUIRE(sim::batches_in(read_committed(f).records).size() == 2);
  REQUIRE(t.describe().transaction_state == "Ongoing");
  REQUIRE(t.end(false) == kOk);
  f.broker.pass(2 * kTransactionCompletionDelay);  // else a restart repeats the marker
  if (GENERATE(false, true)) f.broker.restart(true);
  const auto read = read_committed(f);
  REQUIRE(read.last_stable_offset == Offset(4));
  REQUIRE(read.aborted_transactions->size() == 1);
  REQUIRE(read.aborted_transactions->front().first_offset == Offset(2));
  REQUIRE(sim::batches_in(read.records).back().total_bytes() == kafka::kMarkerBytes);
  REQUIRE(read_committed(f, 4).aborted_transactions->empty());
}

TEST_CASE("a commit wakes a fetch that waits for more bytes than its marker has") {
  Fixture f;
  Transactor t(f, true);
  for (int i = 0; i < 10; ++i) t.write();
  auto request = sim::fetch_request({{.topic = "orders"}}, 12);
  request.isolation_level = 1;
  request.max_wait_ms = 5'000;
  request.min_bytes = 4 * kafka::kMarkerBytes;
  const auto waiting = f.broker.send(f.broker.connect(), 12, request);
  f.broker.settle();
  REQUIRE_FALSE(f.broker.take_reply(waiting));
  REQUIRE(t.end(true) == kOk);
  f.broker.settle();
  REQUIRE(f.broker.take_reply(waiting));
}

TEST_CASE("a restart before the completion is stored repeats the marker, and nothing else") {
  Fixture f;
  Transactor t(f, GENERATE(false, true));
  t.write();
  REQUIRE(t.end(true) == kOk);
  f.broker.restart(false);
  t.write();
  REQUIRE(read_committed(f).last_stable_offset == Offset(3));
  REQUIRE(t.end(false) == kOk);
  const auto read = read_committed(f);
  REQUIRE(read.aborted_transactions->size() == 1);
  REQUIRE(read.aborted_transactions->front().first_offset == Offset(3));
}

TEST_CASE("a new instance aborts what the old one has open, and fences it") {
  Fixture f;
  Transactor old(f, GENERATE(false, true));
  old.write();
  const Transactor successor(f, old.is_new);
  REQUIRE(read_committed(f).aborted_transactions->size() == 1);
  REQUIRE(old.produce(old.is_new ? 12 : 11) == KafkaError::kInvalidProducerEpoch);
  REQUIRE(old.end(true) == KafkaError::kProducerFenced);
  REQUIRE(old.add(3) == KafkaError::kProducerFenced);
  REQUIRE(old.add(1) == KafkaError::kInvalidProducerEpoch);
}

TEST_CASE("a transaction is aborted at its timeout, also over a restart") {
  Fixture f;
  Transactor t(f, true);
  t.write();
  f.broker.pass(seconds(6));
  if (GENERATE(false, true)) f.broker.restart(false);
  f.broker.pass(seconds(3));
  REQUIRE(read_committed(f).last_stable_offset == Offset(0));
  f.broker.pass(seconds(2));
  REQUIRE(read_committed(f).last_stable_offset == Offset(2));
  REQUIRE(t.end(true) == KafkaError::kProducerFenced);
  REQUIRE(t.end(false) == kOk);
  t.write();
  REQUIRE(t.end(true) == kOk);
}

TEST_CASE("a batch outside a transaction is rejected with the error code of its version") {
  Fixture f;
  Transactor t(f, false);
  REQUIRE(t.produce(10) == KafkaError::kInvalidTxnState);
  REQUIRE(t.produce(11) == KafkaError::kTransactionAbortable);
  t.sequence = 1;
  REQUIRE(t.produce(12) == KafkaError::kOutOfOrderSequenceNumber);
  t.sequence = 0;
  t.write();
  REQUIRE(t.produce(11, false) == KafkaError::kInvalidTxnState);
  REQUIRE(t.end(false) == kOk);
  REQUIRE(t.produce(11) == KafkaError::kTransactionAbortable);
  t.id = "unknown";
  REQUIRE(t.produce(11) == KafkaError::kInvalidProducerIdMapping);
  REQUIRE(read_committed(f).high_watermark == Offset(2));
}

TEST_CASE("transactional ids and timeouts out of range are refused") {
  Fixture f;
  Transactor t(f, true);
  for (const std::int32_t timeout_ms : {0, -1, 900'001})
    REQUIRE(t.init(timeout_ms) == KafkaError::kInvalidTransactionTimeout);
  for (const std::size_t bytes : {std::size_t{0}, kTransactionalIdBytesMax + 1}) {
    t.id.assign(bytes, 'x');
    REQUIRE(t.init(1'000) == KafkaError::kInvalidRequest);
  }
}

TEST_CASE("one unknown partition keeps all from being added") {
  Fixture f;
  Transactor t(f, false);
  auto request = t.add_request();
  request.v3_and_below_topics.push_back({"nope", {PartitionIndex(0)}});
  request.v3_and_below_topics.push_back({kOffsetsTopic, {PartitionIndex(0)}});
  std::vector<KafkaError> errors;
  for (const auto& topic :
       f.broker.ask<kafka::AddPartitionsToTxnResponse>(3, request).results_by_topic_v3_and_below)
    errors.push_back(topic.results_by_partition.at(0).partition_error_code);
  REQUIRE(errors == std::vector{KafkaError::kOperationNotAttempted,
                                KafkaError::kUnknownTopicOrPartition,
                                KafkaError::kTopicAuthorizationFailed});
  REQUIRE(t.describe().transaction_state == "Empty");
}

TEST_CASE("a request waits for the change before it, and for a second at most") {
  Fixture f;
  Transactor t(f, false);
  t.write();
  const ConnectionId connection = f.broker.connect();
  f.broker.rounds_run = false;
  const auto ending = f.broker.send(
      connection, 4, kafka::EndTxnRequest{t.id, t.producer.id, t.producer.epoch, true});
  const auto adding = f.broker.send(connection, 3, t.add_request());
  const bool is_slow = GENERATE(false, true);
  f.broker.settle();
  f.broker.pass(is_slow ? seconds(6) : seconds(0));
  f.broker.rounds_run = true;
  f.broker.settle();
  REQUIRE(f.broker.response_to<kafka::EndTxnResponse>(ending, 4).error_code ==
          (is_slow ? KafkaError::kCoordinatorNotAvailable : kOk));
  const auto added = f.broker.response_to<kafka::AddPartitionsToTxnResponse>(adding, 3);
  REQUIRE(
      added.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code ==
      (is_slow ? KafkaError::kConcurrentTransactions : kOk));
  // The commit takes effect, whatever response its client got.
  REQUIRE(read_committed(f).last_stable_offset == Offset(2));
}

TEST_CASE(
    "an EndTxn from a connection that its producer has left does not end the next transaction") {
  Fixture f;
  const ConnectionId left = f.broker.connect();
  Transactor t(f, false);
  const ConnectionId newer = f.broker.connect();
  f.broker.send(newer, 3, t.add_request());
  const auto late =
      f.broker.send(left, 4, kafka::EndTxnRequest{t.id, t.producer.id, t.producer.epoch, true});
  f.broker.settle();
  REQUIRE(f.broker.take_reply(late)->kind == Reply::Kind::kClose);
  REQUIRE(t.describe().transaction_state == "Ongoing");
}

TEST_CASE("a standby producer may use a connection that is older than its predecessor's") {
  Fixture f;
  Transactor t(f, false);
  const ConnectionId standby = f.broker.connection_of(0);
  f.broker.send(f.broker.connect(), 3, t.add_request());
  f.broker.settle();
  REQUIRE(t.init(10'000) == kOk);
  const auto sent = f.broker.send(standby, 3, t.add_request());
  f.broker.settle();
  REQUIRE(f.broker.take_reply(sent)->kind == Reply::Kind::kSend);
  REQUIRE(t.end(true) == kOk);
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

TEST_CASE("a consumer can fetch at a deleted marker, also after crashes") {
  Fixture f;
  Transactor t(f, true);
  t.write();
  REQUIRE(t.end(true) == kOk);
  f.broker.pass(seconds(1));  // a transaction that is still completing would get its marker again
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = 1'000;
  request.topics = {{"orders", {{PartitionIndex(0), Offset(2), {}}}, {}}};
  REQUIRE(f.broker.ask<kafka::DeleteRecordsResponse>(2, request)
              .topics.at(0)
              .partitions.at(0)
              .error_code == kOk);
  f.broker.restart(true);
  std::int64_t markers = 0;
  for (const std::size_t shard : {0, 1}) {
    for (const PartitionStats& each : f.broker.shard(shard).partition_stats())
      markers += each.topic == "orders" ? each.markers_at_end : 0;
  }
  REQUIRE(markers == 1);
  REQUIRE(read_committed(f, 0).error_code == KafkaError::kOffsetOutOfRange);
  REQUIRE(read_committed(f, 1).error_code == kOk);
  Transactor later(f, true, "later");
  for (std::size_t i = 0; i < 2 * storage::RecentMarkers::kRangesMax; ++i) {
    later.write();
    REQUIRE(later.end(true) == kOk);
  }
  f.broker.restart(true);
  const auto fetched = read_committed(f, 1);
  REQUIRE(fetched.error_code == kOk);
  REQUIRE(fetched.records->size() > 0);
}

TEST_CASE("an idle transactional id expires") {
  Fixture f(2, {{"transactional.id.expiration.ms", "20000"}});
  Transactor t(f, false);
  f.broker.pass(seconds(19));
  REQUIRE(t.describe().error_code == kOk);
  f.broker.pass(seconds(2));
  f.broker.restart(true);
  REQUIRE(t.describe().error_code == KafkaError::kTransactionalIdNotFound);
  REQUIRE(t.add() == KafkaError::kInvalidProducerIdMapping);
}

TEST_CASE("transactions are listed by state, producer, age and pattern") {
  Fixture f;
  Transactor open(f, true, "open-1");
  const Transactor idle(f, true, "idle-1");
  open.write();
  const auto list = [&](const kafka::ListTransactionsRequest& request) {
    std::set<std::string> ids;
    for (const auto& each :
         f.broker.ask<kafka::ListTransactionsResponse>(2, request).transaction_states)
      ids.insert(each.transactional_id);
    return ids;
  };
  REQUIRE(list({}).size() == 2);
  REQUIRE(list({.state_filters = {"Ongoing"}}) == std::set{open.id});
  REQUIRE(list({.producer_id_filters = {idle.producer.id}}) == std::set{idle.id});
  REQUIRE(list({.state_filters = {"Ongoing"}, .duration_filter = 1'000}).empty());
  REQUIRE(list({.transactional_id_pattern = "id.*"}) == std::set{idle.id});
  REQUIRE(f.broker
              .ask<kafka::ListTransactionsResponse>(
                  2, kafka::ListTransactionsRequest{.transactional_id_pattern = "("})
              .error_code == KafkaError::kInvalidRegularExpression);
  REQUIRE(f.broker
              .ask<kafka::ListTransactionsResponse>(
                  2, kafka::ListTransactionsRequest{.state_filters = {"Odd"}})
              .unknown_state_filters == std::vector<std::string>{"Odd"});
}

TEST_CASE("a transaction that outlives every timeout is reported, and an operator can abort it") {
  Fixture f(2, {{"transaction.max.timeout.ms", "10000"}});
  Transactor t(f, true);
  t.write();
  const auto late_producer = [&] {
    kafka::DescribeLogDirsRequest request;
    request.topics = {{"orders", {PartitionIndex(0)}}};
    return f.broker.ask<kafka::DescribeLogDirsResponse>(4, request)
        .results.at(0)
        .topics.at(0)
        .partitions.at(0)
        .late_producer_id;
  };
  REQUIRE(late_producer() == kNoProducerId);
  f.broker.rounds_run = false;  // the coordinator cannot store its abort
  f.broker.pass(seconds(21));
  REQUIRE(late_producer() == t.producer.id);
  f.broker.rounds_run = true;
  f.broker.settle();
  REQUIRE(late_producer() == kNoProducerId);

  REQUIRE(t.end(false) == kOk);
  t.write();
  const auto write_marker = [&](bool is_commit, std::int32_t coordinator_epoch) {
    const kafka::WriteTxnMarkersRequest request{{{t.producer.id,
                                                  t.producer.epoch,
                                                  is_commit,
                                                  {{"orders", {PartitionIndex(0)}}},
                                                  LeaderEpoch(coordinator_epoch)}}};
    return f.broker.ask<kafka::WriteTxnMarkersResponse>(1, request)
        .markers.at(0)
        .topics.at(0)
        .partitions.at(0)
        .error_code;
  };
  REQUIRE(write_marker(true, 100) == KafkaError::kInvalidRequest);
  REQUIRE(write_marker(false, -1) == KafkaError::kTransactionCoordinatorFenced);
  REQUIRE(write_marker(false, 100) == kOk);
  REQUIRE(read_committed(f).aborted_transactions->size() == 2);
}

}  // namespace
}  // namespace millrace::broker
