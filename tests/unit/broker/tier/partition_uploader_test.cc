#include "tests/unit/broker/backup/backup_node.h"

namespace millrace::broker {

namespace {

TEST_CASE(
    "the tier of a compacted topic shrinks with its log, and a restored leader downloads it") {
  BackupNode node(
      {{"cleanup.policy", "compact"}, {"local.retention.ms", "-2"}, {"segment.bytes", "1000"}});
  for (int i = 0; i < 5; ++i) {
    node.write(30, {.value_bytes = 100, .key = std::to_string(i)});
    node.wait(20);
  }
  REQUIRE(node.run(BackupAction::kBackUp) == kNoTrouble);
  REQUIRE(std::cmp_less(
      manage(node.broker, BackupAction::kVerify, {.topics = {"t"}}).topics.at(0).bytes,
      node.read_all("twin").size() / 2));
  node.delete_topic();
  std::map<std::string, SharedBytes> hidden;
  for (const std::string& name : node.objects(".data"))
    hidden.insert(node.broker.bucket.objects.extract(name));
  REQUIRE_CONTAINS(
      node.run(BackupAction::kRestoreTopic, {.topics = {"t"}, .accepts_missing = true}),
      "may stay offline");
  const auto is_offline = [&] {
    const ShardIndex shard = shard_of({node.broker.topic("t").id, PartitionIndex(0)}, 2);
    return std::ranges::any_of(node.broker.shard(shard.value()).partition_stats(),
                               &PartitionStats::is_offline);
  };
  REQUIRE(is_offline());
  node.broker.bucket.objects.merge(hidden);
  node.wait();
  REQUIRE_FALSE(is_offline());
  node.broker.bucket.is_down = true;
  node.broker.restart(true);
  REQUIRE(node.offset(-4) == 0);
  REQUIRE(node.offset(-1) == 150);
  for (const int last_of_key : {29, 59, 89, 119, 149})
    REQUIRE(sim::batches_in(node.fetch(last_of_key).records).front() ==
            sim::batches_in(node.fetch(last_of_key, "twin").records).front());
}

TEST_CASE("uploads keep to the node's rate limit") {
  BackupNode node;
  node.set_for_cluster("remote.log.manager.copy.max.bytes.per.second", "1000");
  node.write(300);
  node.wait();
  REQUIRE(node.tier().end > Offset(0));
  REQUIRE(node.tier().end < Offset(150));
  node.set_for_cluster("remote.log.manager.copy.max.bytes.per.second", "1000000");
  node.wait();
  REQUIRE(node.tier().end == Offset(300));
}

TEST_CASE("reads from the bucket keep to the node's rate limit") {
  BackupNode node;
  node.write(300);
  node.wait();
  node.set_for_cluster("remote.log.manager.fetch.max.bytes.per.second", "100");
  const auto read = [&] {
    return sim::bytes_of(
        await_response<kafka::FetchResponse>(node.broker, 12, TieredNode::request({{}})));
  };
  REQUIRE(read() == 0);
  node.wait(40);
  REQUIRE(read() > 0);
}

}  // namespace

}  // namespace millrace::broker
