#include "broker/remote/tier_reader.h"
#include "proto/kafka/messages/delete_records.h"
#include "storage/tier/manifest.h"
#include "tests/support/catch.h"
#include "tests/unit/broker/tier/tiered_node.h"

namespace millrace::broker {

namespace {

TEST_CASE("tier: clients get the original bytes from the bucket, also after a power cut") {
  TieredNode node({{"segment.bytes", GENERATE("1000", "1000000")}}, 320);
  node.write(150);
  node.write(3, {.records = 5, .value_bytes = 5000, .compression = kafka::Compression::kGzip});
  node.write(1, {.value_bytes = 50'000});
  REQUIRE(node.offset(-5) == -1);
  node.wait(12);
  for (int life = 0; life < 2; ++life) {
    REQUIRE(std::array{node.offset(-2), node.offset(-4), node.offset(-5), node.offset(-6)} ==
            std::array<std::int64_t, 4>{0, 166, 165, 166});
    REQUIRE(node.equals_twin());
    node.broker.restart(true);
  }
  REQUIRE(std::ranges::any_of(node.broker.bucket.objects,
                              [](const auto& each) { return each.first.ends_with(".page"); }));
  REQUIRE(node.broker.tier_problems.empty());
}

TEST_CASE("tier: a node starts, accepts records and keeps them while the bucket is down") {
  TieredNode node;
  node.write(10, {});
  const sim::BatchSpec idempotent{.producer = 7};
  node.write(1, idempotent);
  node.wait();
  node.broker.bucket.is_down = true;
  node.broker.restart(true);
  REQUIRE(sim::produce(node.broker, {}, idempotent, 12).base_offset == Offset(10));
  node.write(50);
  node.wait();
  REQUIRE(node.offset(-4) == 11);
  REQUIRE(node.fetch(0).error_code == KafkaError::kKafkaStorageError);
  REQUIRE(node.fetch(11).error_code == kOk);
  node.broker.bucket.is_down = false;
  node.wait(30);
  REQUIRE(node.offset(-4) == 61);
  REQUIRE(node.equals_twin());
}

TEST_CASE("tier: a node with another bucket uploads nothing") {
  TieredNode node;
  node.wait();
  node.broker.bucket.objects.clear();
  node.broker.restart(false);
  node.write(50);
  node.wait();
  REQUIRE(node.broker.bucket.objects.empty());
  REQUIRE(node.offset(-4) == 0);
  REQUIRE(node.broker.tier_problems.back().reason.starts_with("stores/"));
}

TEST_CASE("tier: retention counts each byte of both tiers once") {
  TieredNode node({{"local.retention.ms", GENERATE("0", "-2")}, {"segment.bytes", "1000"}}, 320);
  node.write(200);
  node.wait(12);
  node.broker.bucket.refuses_puts = true;
  node.write(20);
  const std::size_t bytes = node.read_all().size();
  node.set("retention.bytes", std::to_string(bytes));
  node.wait();
  REQUIRE(node.offset(-2) == 0);
  node.set("retention.bytes", std::to_string(bytes / 2));
  node.wait();
  REQUIRE(node.offset(-2) == 110);
  REQUIRE(node.fetch(109).error_code == KafkaError::kOffsetOutOfRange);
  node.set("retention.ms", "1000");
  node.wait();
  REQUIRE(node.offset(-2) == 220);
  REQUIRE(node.tier().is_empty());
}

TEST_CASE("tier: retention goes on after a restart while the bucket is down") {
  TieredNode node(TieredNode::Configs{{"segment.bytes", "1000"}});
  node.write(30);
  node.wait();
  node.broker.bucket.is_down = true;
  node.broker.restart(false);
  node.write(30);
  node.wait();
  REQUIRE(node.offset(-2) == 0);
  node.set("retention.ms", "1000");
  node.wait();
  REQUIRE(node.offset(-4) == 60);
}

TEST_CASE("tier: an upload ends although DeleteRecords keeps passing the tier's end") {
  TieredNode node;
  node.wait();
  node.write(10);
  node.broker.bucket_responds = false;
  node.wait(3);
  node.broker.send(node.broker.connect(), 2,
                   kafka::DeleteRecordsRequest{{{"t", {{PartitionIndex(0), Offset(3)}}}}, 30'000});
  node.wait(1);
  REQUIRE(node.tier().end == Offset(3));
  node.broker.bucket_responds = true;
  node.wait(3);
  REQUIRE(node.tier().end == Offset(10));
  REQUIRE(std::ranges::count_if(node.broker.bucket.objects, [](const auto& each) {
            return each.first.ends_with(".data");
          }) == 1);
}

TEST_CASE("tier: DeleteRecords waits for the controller, and not for the bucket") {
  TieredNode node;
  node.write(10, {.records = 4});
  node.wait();
  node.broker.bucket.is_down = true;
  node.write(10, {.records = 4});
  for (const std::int64_t start : {6, 50}) {
    node.broker.controller_runs = false;
    const RequestId sent = node.broker.send(
        node.broker.connect(), 2,
        kafka::DeleteRecordsRequest{{{"t", {{PartitionIndex(0), Offset(start)}}}}, 30'000});
    node.wait(1);
    REQUIRE_FALSE(node.broker.take_reply(sent));
    node.broker.controller_runs = true;
    node.wait(1);
    REQUIRE(node.broker.response_to<kafka::DeleteRecordsResponse>(sent, 2)
                .topics.at(0)
                .partitions.at(0)
                .low_watermark == Offset(start));
  }
  node.broker.bucket.is_down = false;
  node.wait(20);
  REQUIRE(node.offset(-4) == 80);
  REQUIRE(sim::batches_in(node.fetch(50).records).front().base_offset == Offset(48));
}

TEST_CASE("tier: switching it off loses no record") {
  const bool is_trimmed = GENERATE(false, true);
  TieredNode node({{"local.retention.ms", is_trimmed ? "0" : "-2"}, {"segment.bytes", "1000"}});
  node.write(30);
  node.wait();
  node.set("remote.storage.enable", "false");
  const std::size_t objects = node.broker.bucket.objects.size();
  node.write(30);
  node.wait(40);
  REQUIRE(node.broker.bucket.objects.size() == objects);
  REQUIRE(node.broker.image().tiers().contains(node.id) == is_trimmed);
  REQUIRE(node.equals_twin());
  node.set("retention.ms", "1000");
  node.wait();
  REQUIRE(node.broker.image().tiers().empty());
  REQUIRE(node.offset(-2) == 60);
}

TEST_CASE("tier: a leader finds the manifests of commits that the metadata has lost") {
  TieredNode node;
  node.write(10);
  node.wait();
  const controller::TierState old = node.tier();
  const int batches = GENERATE(1, 500);  // into a shared object, or its own
  node.write(batches);
  node.wait();
  REQUIRE(node.offset(-4) == 10 + batches);
  node.broker.commit({controller::TierRecord{node.id, old}});
  node.broker.restart(false);
  REQUIRE(node.fetch(10).error_code == KafkaError::kKafkaStorageError);
  node.wait();
  REQUIRE(node.equals_twin());
}

TEST_CASE("tier: an uploaded transaction gets its lost marker, and a deleted one stays open") {
  TieredNode node(TieredNode::Configs{{"local.retention.ms", "-2"}});
  Transactor writer(node, true);
  writer.topic = "t";
  writer.write();
  node.write(4);
  node.wait(1);
  const auto [start, is_aborted] = GENERATE(table<int, bool>({{0, false}, {0, true}, {2, false}}));
  // The manifest of an earlier leader.
  storage::TierIndex index{
      {{storage::TierPart::kFooter, "a.data", 0, 1, Offset(start), Offset(5)}}};
  index.end_state.epochs.assign(LeaderEpoch(0), Offset(0));
  index.end_state.producer_snapshot =
      SharedBytes::own(storage::encode_producer_snapshot(storage::ProducerState(1)));
  if (is_aborted) index.end_state.aborted_producers = {writer.producer.id};
  Random random(1);
  const auto manifest = storage::encode_manifest(index, Offset(start), {"", 0, random});
  REQUIRE(node.broker.bucket.serve(manifest.puts.back()));
  node.broker.commit(
      {controller::TierRecord{node.id, with_manifest(node.tier(), manifest.entry, index)}});
  node.wait(1);
  node.write(1);
  REQUIRE(node.offset(-1) == (start == 0 ? 7 : 6));
  if (start == 0) REQUIRE(node.fetch(0).aborted_transactions->size() == (is_aborted ? 1 : 0));
}

TEST_CASE("tier: a transaction across several objects waits for its outcome, and keeps it") {
  TieredNode node({}, 128);
  Transactor writer(node, true);
  writer.topic = "t";
  for (int i = 0; i < 6; ++i) writer.write();
  node.wait(5);
  REQUIRE(node.tier().is_empty());
  const bool is_commit = GENERATE(false, true);
  REQUIRE(writer.end(is_commit) == kOk);
  node.wait();
  REQUIRE(node.offset(-4) == 7);
  for (int offset = 0; offset < 6; ++offset)
    REQUIRE(node.fetch(offset).aborted_transactions->size() == (is_commit ? 0 : 1));
}

}  // namespace

}  // namespace millrace::broker
