#include "broker/partition/shard_compaction.h"

#include "broker/limits.h"
#include "proto/kafka/messages/delete_topics.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"

/// A node that compacts by itself, from the setting of a topic to what its clients read.
namespace millrace::broker {
namespace {

using sim::BrokerHarness;
using std::chrono::seconds;

struct Compacting {
  Compacting() {
    for (const char* name : {"a", "b"}) {
      topics.push_back(broker.create_topic(name, 1,
                                           {{"cleanup.policy", "compact"},
                                            {"segment.bytes", "5000"},
                                            {"min.cleanable.dirty.ratio", "0.1"}}));
    }
  }

  void write(std::size_t topic, const std::string& key, int records = 600) {
    for (int i = 0; i < records; ++i)
      sim::produce(broker, {.id = topics[topic]}, {.value_bytes = 4'000, .key = key});
  }
  PartitionStats stats(std::size_t topic) {
    for (const auto& stats : broker.shard(0).partition_stats())
      if (stats.id.topic_id == topics[topic]) return stats;
    return {};
  }

  BrokerHarness broker{{.settings = {{"log.cleaner.backoff.ms", "1000"}}}};
  std::vector<TopicId> topics;
};

TEST_CASE("compacted topics are compacted one after the other") {
  Compacting f;
  f.write(0, "x");
  f.write(1, "y");
  f.broker.pass(seconds(5));
  for (const std::size_t topic : {0, 1}) {
    REQUIRE(f.stats(topic).compaction->end.value() > 100);
    REQUIRE(f.stats(topic).compaction->error.empty());
    REQUIRE(f.stats(topic).segments < 300);
  }
  REQUIRE(f.broker.shard(0).counters().compaction_bytes_written > 0);
}

TEST_CASE("a few full segments do not wait for a checkpoint that is due for other reasons") {
  Compacting f;
  f.write(0, "x", 20);
  f.broker.pass(seconds(3));
  REQUIRE(f.stats(0).compaction->end.value() > 10);
}

TEST_CASE("a corrupt segment is reported, and others are compacted") {
  Compacting f;
  f.write(0, "x");
  const std::string file = "/a-0/00000000000000000000.log";
  for (const std::string& path : f.broker.disk().files())
    if (path.ends_with(file)) REQUIRE(f.broker.disk().flip_bit(path, 1'000, 3));
  f.broker.restart(false);
  f.write(1, "y");
  f.broker.pass(seconds(5));
  REQUIRE(f.stats(0).compaction->error.find(file) != std::string::npos);
  REQUIRE(f.stats(0).compaction->end == Offset(0));
  REQUIRE(f.stats(1).compaction->end.value() > 100);
}

TEST_CASE("compaction resumes soon after a full disk has space again") {
  Compacting f;
  f.write(0, "x");
  f.broker.disk().set_capacity(0);
  f.broker.pass(seconds(5));
  REQUIRE_FALSE(f.stats(0).compaction->error.empty());
  REQUIRE(f.stats(0).compaction->dirty_ratio == 1);
  f.broker.disk().set_capacity(std::nullopt);
  f.broker.pass(kCompactionSpaceRetry);
  REQUIRE(f.stats(0).compaction->error.empty());
  REQUIRE(f.stats(0).compaction->end.value() > 100);
  REQUIRE(f.stats(0).compaction->dirty_ratio == 0);
}

TEST_CASE("a topic can be deleted while it is compacted") {
  Compacting f;
  f.write(0, "x");
  kafka::DeleteTopicsRequest request;
  request.topic_names = {"a"};
  request.timeout_ms = 1'000;
  f.broker.rounds_run = false;  // a rewritten segment waits to be installed
  f.broker.pass(seconds(2));
  f.broker.send(f.broker.connect(), 3, request);
  f.broker.settle();
  f.broker.rounds_run = true;
  f.write(1, "y");
  f.broker.pass(seconds(5));
  REQUIRE(f.stats(1).compaction->end.value() > 100);
}

}  // namespace
}  // namespace millrace::broker
