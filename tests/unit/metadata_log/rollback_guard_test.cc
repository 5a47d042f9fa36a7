#include "node/metadata_log/rollback_guard.h"

#include "controller/metadata/codec.h"
#include "storage/version_stamp.h"
#include "storage/whole_file.h"
#include "tests/unit/metadata_log/quorum_disk.h"

namespace millrace::node {
namespace {

controller::MetadataTransaction level_record(std::int16_t level) {
  return {controller::FeatureRecord{std::string(controller::kVersionFeature), level}};
}

raft::Save first_entry(const controller::MetadataTransaction& records) {
  const raft::Command command{SharedBytes::own(controller::encode(records))};
  return {1, std::nullopt, std::nullopt, {{Offset(0), raft::Term(1), command}}};
}

/// The disk of a voter that release 0.4.0 can open.
struct StampedDisk : QuorumDisk {
  explicit StampedDisk(std::uint64_t seed = 1) : QuorumDisk(seed) {
    run(1, 0);
    write_old_stamp();
  }
  void write_old_stamp() {
    REQUIRE_OK(storage::replace_whole_file(files, "/d/program-version", as_bytes("0.4.0\n")));
  }
  bool allows_rollback() {
    REQUIRE_OK(storage::check_version_stamp(files, "/d", "0.5.0"));
    return storage::check_version_stamp(files, "/d", "0.4.0").has_value();
  }
};

raft::SaveChunk snapshot_at_level(std::int16_t level) {
  StampedDisk leader;
  const auto store = leader.open();
  REQUIRE_OK(store->save(first_entry(level_record(level)), QuorumDisk::kNow));
  const auto image =
      controller::apply_records(*controller::MetadataImage::empty(), level_record(level)).value();
  const SnapshotId id{Offset(1), LeaderEpoch(1)};
  REQUIRE_OK(store->take_snapshot(id, {leader.voters, image}, QuorumDisk::kNow));
  const auto read = store->read(raft::ReadChunk{{}, position_of(id), 0, 1 << 20}).value();
  return {position_of(id), 0, read.bytes, read.last};
}

bool save_level(QuorumStore& store, std::int16_t level, bool as_snapshot) {
  if (as_snapshot) return store.save(snapshot_at_level(level), QuorumDisk::kNow).has_value();
  return store.save(first_entry(level_record(level)), QuorumDisk::kNow).has_value();
}

TEST_CASE("rollback is possible until the metadata log gets millrace.version 6") {
  const bool as_snapshot = GENERATE(false, true);
  const std::int16_t level = GENERATE(std::int16_t{5}, std::int16_t{6});
  StampedDisk disk;
  REQUIRE(save_level(*disk.open(), level, as_snapshot));
  REQUIRE(disk.allows_rollback() == (level == 5));

  disk.write_old_stamp();  // as if the older program had stored the level
  disk.open();
  REQUIRE(disk.allows_rollback() == (level == 5));
}

TEST_CASE("rollback stays possible after an entry that only mentions millrace.version") {
  StampedDisk disk;
  const controller::MetadataTransaction records{
      controller::ConfigRecord{std::nullopt, "millrace.version", "6"},
      controller::FeatureRecord{"share.version", 6}};
  REQUIRE_OK(disk.open()->save(first_entry(records), QuorumDisk::kNow));
  REQUIRE(disk.allows_rollback());
}

TEST_CASE("rollback is refused after any crash that leaves millrace.version 6 on the disk") {
  const bool as_snapshot = GENERATE(false, true);
  const bool loses_power = GENERATE(false, true);
  bool is_saved = false;
  for (std::uint64_t call = 0; !is_saved; ++call) {
    INFO("crash at call " << call);
    StampedDisk disk(call + 1);
    auto store = disk.open();
    disk.files.stop_at_call(call);
    is_saved = save_level(*store, 6, as_snapshot);
    store.reset();
    loses_power ? disk.files.power_cut() : disk.files.end_process();
    disk.files.stop_failing();
    if (disk.allows_rollback()) REQUIRE(disk.open()->end() == Offset(0));
  }
}

}  // namespace
}  // namespace millrace::node
