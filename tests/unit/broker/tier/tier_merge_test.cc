#include "proto/kafka/messages/delete_records.h"
#include "tests/unit/broker/backup/backup_node.h"

namespace millrace::broker {

namespace {

using enum storage::ObjectOperation;

std::ptrdiff_t count_shared(BackupNode& node) {
  return std::ranges::count_if(node.objects(".data"), [](const auto& name) {
    return name.find("/shared/") != std::string::npos;
  });
}

void write_key(BackupNode& node, const std::string& topic, const std::string& key) {
  REQUIRE(sim::produce(node.broker, {.topic = topic}, {.key = key}, 12).error_code == kOk);
}

TEST_CASE("quiet partitions take one PUT for each shard, from millrace.version 6 on") {
  sim::BrokerOptions options = TieredNode::options(3200);
  const bool is_upgraded = GENERATE(false, true);
  if (!is_upgraded) options.older_version = controller::kTierVersion;
  options.settings.erase("millrace.tier.upload.interval.ms");
  BackupNode node({}, options);
  node.broker.create_topic("quiet", 40,
                           {{"remote.storage.enable", "true"}, {"retention.ms", "-1"}});
  node.wait();
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 40; ++i)
      sim::produce(node.broker, {.topic = "quiet", .partition = i}, {}, 12);
    node.requests(kPut) = 0;
    REQUIRE(node.run(BackupAction::kBackUp) == kNoTrouble);
    REQUIRE(node.requests(kPut) == (is_upgraded ? 2 : 80) + 1);
  }
  const auto verified =
      manage(node.broker, BackupAction::kVerify, {.topics = {"quiet"}, .reads_records = true});
  REQUIRE(verified.topics.at(0).offsets == 120);
  REQUIRE(manage(node.broker, BackupAction::kStatus).topics.at(1).bytes ==
          (is_upgraded ? verified.topics.at(0).bytes : 0));
}

TEST_CASE("shared objects leave the bucket, and their records stay readable") {
  BackupNode node({}, 64'000);
  Transactor producer(node, true);
  producer.topic = "t";
  for (const bool is_commit : {true, false, true}) {
    producer.write();
    REQUIRE(producer.end(is_commit) == kOk);
    node.wait(4);
  }
  REQUIRE(count_shared(node) == 3);
  const BytesChain records = node.read_all();
  node.sweep_often();
  node.wait(70);
  REQUIRE(count_shared(node) == 0);
  REQUIRE(node.objects(".data").size() == 1);
  REQUIRE(node.run(BackupAction::kVerify, {.reads_records = true}) == kNoTrouble);
  REQUIRE(node.read_all() == records);
  REQUIRE(node.fetch(0).aborted_transactions->size() == 1);
}

TEST_CASE("a manifest has a limited number of shared entries") {
  BackupNode node({}, 64'000);
  for (int i = 0; i < 70; ++i) {
    node.write(1);
    node.wait(3);
  }
  REQUIRE(node.objects(".manifest").size() == 1);
  REQUIRE(node.equals_twin());
}

TEST_CASE("deleted records leave the bucket although their objects have others") {
  BackupNode node({}, GENERATE(200, 64'000));  // with the small size, the first object is in a page
  node.broker.create_topic("other", 1, {{"remote.storage.enable", "true"}, {"retention.ms", "-1"}});
  for (const char* const key : {"first secret", "kept"}) write_key(node, "t", key);
  write_key(node, "other", "second secret");
  node.write(150);
  node.sweep_often();
  node.wait(30);
  REQUIRE(node.bucket_contains("first secret"));
  await_response<kafka::DeleteRecordsResponse>(
      node.broker, 2,
      kafka::DeleteRecordsRequest{{{"t", {{PartitionIndex(0), Offset(1)}}}}, 30'000});
  node.delete_topic("other");
  const BytesChain records = node.read_all();
  node.wait(70);
  REQUIRE_FALSE(node.bucket_contains("secret"));
  REQUIRE(node.read_all() == records);
  REQUIRE(node.run(BackupAction::kVerify, {.reads_records = true}) == kNoTrouble);
}

}  // namespace

}  // namespace millrace::broker
