#include "tests/unit/broker/backup/backup_node.h"

namespace millrace::broker {

namespace {

TEST_CASE(
    "a deletion keeps the records behind an open transaction, and aborts that in the restored "
    "topic") {
  BackupNode node;
  node.write(GENERATE(0, 3));
  const std::int64_t first = node.offset(-1);
  Transactor producer(node, true);
  REQUIRE(producer.init(600'000) == kOk);
  producer.topic = "t";
  producer.write();
  const int batches = GENERATE(2, 100);
  node.write(batches);
  REQUIRE(node.delete_topic().empty());
  REQUIRE(std::ranges::any_of(
      manage(node.broker, BackupAction::kList).backups,
      [](const auto& each) { return each.deleted_topics == std::vector<std::string>{"t"}; }));
  node.set_for_cluster("millrace.backup.interval.ms", "1000");
  node.set_for_cluster("millrace.backup.keep.ms", "30000");
  node.wait(20);  // sweeps run
  REQUIRE(node.run(BackupAction::kRestoreTopic, {.topics = {"t"}, .reads_records = true}) ==
          kNoTrouble);
  node.wait();
  REQUIRE(node.offset(-1) == first + 1 + batches + 1);  // with the marker
  REQUIRE(node.fetch(first).aborted_transactions->size() == 1);
  REQUIRE(node.fetch(first).last_stable_offset == Offset(node.offset(-1)));
}

TEST_CASE("a transaction keeps its outcome if the deletion does not happen") {
  BackupNode node;
  Transactor producer(node, true);
  REQUIRE(producer.init(600'000) == kOk);
  producer.topic = "t";
  producer.write();
  node.write(5);
  const std::int64_t time = manage(node.broker, BackupAction::kBackUp).backups.at(0).time_ms;
  node.set_for_cluster("delete.topic.enable", "false");
  REQUIRE_CONTAINS(
      node.run(BackupAction::kRestoreTopic, {.time_ms = time, .topics = {"t"}, .replaces = true}),
      "delete.topic.enable");
  REQUIRE(node.tier().tail);
  REQUIRE(producer.end(true) == kOk);
  node.wait(20);
  REQUIRE_FALSE(node.tier().tail);
  REQUIRE(node.offset(-4) == 7);
  REQUIRE(node.fetch(0).aborted_transactions->empty());
}

TEST_CASE("a deletion waits for slow uploads, also after its client has stopped waiting") {
  BackupNode node;
  node.set_for_cluster("remote.log.manager.copy.max.bytes.per.second", "400");
  node.write(400);
  const ConnectionId connection = node.broker.connect(1);
  const RequestId sent = node.broker.send(
      connection, 5, kafka::DeleteTopicsRequest{.topic_names = {"t", "twin"}, .timeout_ms = 3'000});
  node.wait(1);
  if (GENERATE(false, true)) {
    node.broker.disconnect(connection);
  } else {
    node.wait(12);
    REQUIRE(
        node.broker.response_to<kafka::DeleteTopicsResponse>(sent, 5).responses.at(0).error_code ==
        KafkaError::kRequestTimedOut);
  }
  node.wait(12);
  REQUIRE(sim::produce(node.broker, {}, {}, 12).error_code == KafkaError::kNotEnoughReplicas);
  node.wait(200);
  REQUIRE(node.broker.image().topic("twin") == nullptr);
  REQUIRE(node.run(BackupAction::kRestoreTopic, {.topics = {"t"}}) == kNoTrouble);
  REQUIRE(node.offset(-1) == 400);
}

}  // namespace

}  // namespace millrace::broker
