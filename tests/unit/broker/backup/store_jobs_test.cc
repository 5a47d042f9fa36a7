#include "tests/unit/broker/backup/backup_node.h"

namespace millrace::broker {

namespace {

TEST_CASE("a cluster notices an emptied bucket, and starts over with what its disks have") {
  const bool has_all_on_disk = GENERATE(false, true);
  BackupNode node(TieredNode::Configs{{"local.retention.ms", has_all_on_disk ? "-2" : "0"}});
  node.write(50);
  REQUIRE(node.commit(7) == kOk);
  REQUIRE(node.run(BackupAction::kBackUp) == kNoTrouble);
  node.wait();
  REQUIRE_CONTAINS(node.run(BackupAction::kResetStore), "has this cluster's store");
  // A lifecycle rule may have spared the newest manifests.
  const bool keeps_manifests = GENERATE(false, true);
  std::erase_if(node.broker.bucket.objects, [&](const auto& each) {
    return !keeps_manifests || !each.first.ends_with(".manifest");
  });
  REQUIRE_CONTAINS(node.run(BackupAction::kBackUp), "millrace backup reset");
  REQUIRE_CONTAINS(node.run(BackupAction::kListStores, {.validate_only = true}),
                   "millrace backup reset");
  node.broker.bucket.refuses_puts = true;
  node.write(10);
  node.broker.bucket.refuses_puts = false;

  REQUIRE(node.run(BackupAction::kResetStore) == kNoTrouble);
  node.wait();
  REQUIRE(node.run(BackupAction::kBackUp) == kNoTrouble);
  REQUIRE(node.run(BackupAction::kVerify, {.reads_records = true}) == kNoTrouble);
  REQUIRE(node.tier().start == Offset(has_all_on_disk ? 0 : 50));
  REQUIRE(node.tier().end == Offset(60));
  node.sweep_often();
  node.wait(20);
  REQUIRE(node.broker.image().backups().status().sweep_time != kNoTimestamp);
}

TEST_CASE("the first use of a bucket tries every operation") {
  using enum storage::ObjectOperation;
  Fixture node(TieredNode::options(3200));
  node.broker.bucket.denied = {GENERATE(kPut, kGet, kList, kDelete)};
  REQUIRE_CONTAINS(trouble_in(manage(node.broker, BackupAction::kBackUp)), "access denied");
  REQUIRE(node.broker.image().tier_store().is_zero());
}

}  // namespace

}  // namespace millrace::broker
