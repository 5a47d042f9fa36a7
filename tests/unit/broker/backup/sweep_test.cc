#include "storage/tier/object_names.h"
#include "tests/unit/broker/backup/backup_node.h"

namespace millrace::broker {

namespace {

TEST_CASE(
    "the objects of a deleted topic go with its last backup, unless a manifest is unreadable") {
  BackupNode node;
  node.broker.create_topic("live", 1, {{"remote.storage.enable", "true"}, {"retention.ms", "-1"}});
  sim::produce(node.broker, {.topic = "live"}, {}, 12);
  node.write(50);
  node.wait();
  node.delete_topic();
  auto& objects = node.broker.bucket.objects;
  objects[node.broker.image().tier_store().to_string() + "/notes.txt"];
  auto manifest = objects.extract(node.broker.image().tiers().begin()->second.manifest);
  const auto data = node.objects(".data");
  node.sweep_often();
  node.wait(30);
  REQUIRE(node.objects(".data") == data);
  objects.insert(std::move(manifest));
  node.wait(25);
  REQUIRE(node.objects(".data").size() == 1);
  REQUIRE(node.objects(".txt").size() == 1);
  REQUIRE(node.objects(".complete").size() < 12);
  REQUIRE_CONTAINS(node.run(BackupAction::kRestoreTopic, {.topics = {"t"}}), "no backup has");
}

TEST_CASE(
    "a cluster leaves a store with another cluster's backup, and sweeps it only after an "
    "adoption") {
  BackupNode node;
  node.write(50);
  node.wait();
  const Uuid store = node.broker.image().tier_store();
  const std::string foreign =
      storage::BackupName{store, TimestampMs(1), Offset(9'000), Offset(9'001), 5}.to_string();
  node.broker.bucket.objects[foreign];
  node.sweep_often();
  node.wait(30);
  REQUIRE(node.broker.image().backups().status().other_stores.contains(store));
  REQUIRE(node.broker.bucket.objects.contains(foreign));
  node.write(50);
  REQUIRE(node.run(BackupAction::kAdoptStore, {.store = store.to_string()}) == kNoTrouble);
  node.wait(30);
  REQUIRE_FALSE(node.broker.bucket.objects.contains(foreign));
  REQUIRE(node.run(BackupAction::kVerify, {.reads_records = true}) == kNoTrouble);
  REQUIRE(node.equals_twin());
}

}  // namespace

}  // namespace millrace::broker
