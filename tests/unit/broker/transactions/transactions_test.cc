#include "broker/limits.h"
#include "proto/kafka/messages/describe_log_dirs.h"
#include "proto/kafka/messages/list_transactions.h"
#include "proto/kafka/messages/write_txn_markers.h"
#include "tests/unit/broker/transactions/transactor.h"

/// The lifecycle of transactions on one node, as producers and admin clients see it.
namespace millrace::broker {
namespace {

using std::chrono::seconds;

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
