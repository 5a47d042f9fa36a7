#include "controller/metadata/snapshot.h"
#include "tests/support/contains.h"
#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {

namespace {

struct TieredCluster : ThreeBrokers {
  explicit TieredCluster(const char* system = "true", std::int16_t version = kTierVersion)
      : ThreeBrokers(settings(system), 3, 1, version) {}
  static Settings settings(const char* system) {
    Settings all;
    REQUIRE(all.set("remote.log.storage.system.enable", system));
    return all;
  }
  /// Returns the error's message.
  std::string alter(const SettingMap& configs) {
    AlterConfig topic{ConfigResource::kTopic, "t", {}};
    for (const auto& [name, value] : configs)
      topic.changes.push_back({name, ConfigOperation::kSet, value});
    const auto error = run(AlterConfigs{{topic}}).items.at(0).error;
    return error ? error->message : "";
  }
  [[nodiscard]] const TierState* tier() const { return controller.committed()->tier(partition(0)); }
  [[nodiscard]] CommitTiers commit_of(std::int64_t start, std::int64_t end) const {
    TierState next{.start = Offset(start), .end = Offset(end)};
    if (start < end) next.manifest = std::to_string(end) + ".manifest";
    next.manifest_bytes = static_cast<std::uint32_t>(next.manifest.size());
    return {
        NodeId(1),
        Uuid({5}),
        {{{partition(0), next}, LeaderEpoch(0), tier() != nullptr ? tier()->version : kNoOffset}}};
  }
};

TEST_CASE("only the current leader extends a tier, on top of its current state") {
  TieredCluster cluster;
  cluster.run(cluster.commit_of(2, 2));
  REQUIRE(cluster.tier() == nullptr);
  REQUIRE(cluster.alter({{kRemoteStorageEnable, "true"}}).empty());
  cluster.run(cluster.commit_of(2, 2));
  const CommitTiers outdated = cluster.commit_of(2, 30);
  cluster.run(cluster.commit_of(2, 10));
  const ImagePtr before = cluster.controller.committed();
  std::vector wrong(5, cluster.commit_of(2, 20));
  wrong[0].broker = NodeId(2);
  wrong[1].commits[0].leader_epoch = LeaderEpoch(1);
  wrong[2].store = Uuid({6});
  wrong[3].commits[0].record.state.reset();
  wrong[4].commits[0].record.state->manifest.clear();
  wrong.insert(wrong.end(), {outdated, cluster.commit_of(1, 20), cluster.commit_of(2, 9)});
  for (const CommitTiers& command : wrong) cluster.run(command);
  REQUIRE(cluster.controller.committed() == before);
  cluster.run(cluster.commit_of(2, 20));
  const ImagePtr image = cluster.controller.committed();
  REQUIRE(cluster.tier()->end == Offset(20));
  REQUIRE(image->topics_changed_since(*before).empty());
  REQUIRE(computed_state_hash(*load_image(image->end_offset(), records_of(*image)).value()) ==
          image->state_hash());
  cluster.run(DeleteTopics{{{"t", {}}}});
  REQUIRE(cluster.tier() == nullptr);
  REQUIRE(computed_state_hash(*cluster.controller.committed()) ==
          cluster.controller.committed()->state_hash());
}

/// Makes a scheduled backup at this day.
Backup back_up(TieredCluster& cluster, std::int64_t day, bool is_complete = true) {
  const TimestampMs time(day * 86'400'000);
  const ImagePtr image = cluster.controller.committed();
  const std::int64_t round = image->backups().status().round + 1;
  const Backup backup{image->end_offset(),
                      static_cast<std::uint64_t>(round),
                      round,
                      true,
                      std::to_string(round),
                      1,
                      image->end_offset() + 1,
                      time,
                      is_complete};
  REQUIRE_FALSE(cluster.run(AlterBackups{AlterBackups::Action::kBegin, {}, time, backup}).error);
  REQUIRE(cluster.run(AlterBackups{AlterBackups::Action::kBegin, {}, time, backup}).error);
  REQUIRE_FALSE(cluster.run(AlterBackups{AlterBackups::Action::kFinish, {}, time, backup}).error);
  return backup;
}

TEST_CASE("a backup expires only after enough time and rounds, and behind a complete one") {
  TieredCluster cluster;
  const Backup first = back_up(cluster, 0);
  const Backup second = back_up(cluster, 0);
  const auto can_restore = [&](const Backup& backup) {
    return !cluster.run(RestoreTopics{backup.name}).error;
  };
  back_up(cluster, 1'000, false);  // a wrong clock
  REQUIRE(can_restore(first));
  for (int i = 0; i < 600; ++i) back_up(cluster, 3, false);
  REQUIRE(can_restore(first));
  back_up(cluster, 10, false);
  REQUIRE_FALSE(can_restore(first));
  REQUIRE(can_restore(second));
  const ImagePtr image = cluster.controller.committed();
  REQUIRE(computed_state_hash(*load_image(image->end_offset(), records_of(*image)).value()) ==
          image->state_hash());
}

TEST_CASE("a commit with an object from below the floor is skipped") {
  TieredCluster cluster;
  REQUIRE(cluster.alter({{kRemoteStorageEnable, "true"}}).empty());
  cluster.run(cluster.commit_of(0, 0));
  for (int i = 0; i < 80; ++i) back_up(cluster, 0);
  for (const std::int64_t round : {7, 8}) {
    CommitTiers command = cluster.commit_of(0, 10);
    command.commits[0].oldest_round = round;
    cluster.run(command);
    REQUIRE(cluster.tier()->is_empty() == (round == 7));
  }
}

TEST_CASE("unscheduled backups are limited, and stop neither scheduled ones nor deletions") {
  TieredCluster cluster;
  for (std::size_t i = 0; i <= kUnscheduledBackupsMax; ++i)
    REQUIRE(cluster.run(AlterBackups{.backup = {.ticket = i + 100}}).error.has_value() ==
            (i == kUnscheduledBackupsMax));
  REQUIRE_FALSE(cluster.run(AlterBackups{.backup = {.ticket = 99}, .topics = {TopicId()}}).error);
  back_up(cluster, 0);
}

/// Plans the command for the cluster's metadata with further records.
template <class Body>
ImagePtr image_after(const TieredCluster& cluster, const MetadataTransaction& records, Body body,
                     std::string_view error = "") {
  Controller controller(apply_records(*cluster.controller.committed(), records).value(),
                        TieredCluster::settings("true"), Random(1));
  controller.become_active(cluster.now);
  const auto output = controller.step(7, Command{std::move(body)}, cluster.now);
  if (!error.empty())
    REQUIRE_CONTAINS(output.replies.at(0).result->error.value().message, std::string(error));
  return controller.speculative();
}

TEST_CASE("the oldest of too many partial backups expires") {
  const std::size_t count = GENERATE(kBackupsMax - 1, kBackupsMax);
  MetadataTransaction records;
  for (Offset number(100); records.size() < count; number = number + 1)
    records.emplace_back(
        BackupRecord{Backup{.number = number, .name = "b", .image_end = number + 1}});
  const ImagePtr image = image_after(TieredCluster(), records,
                                     AlterBackups{.backup = {.round = 1, .is_scheduled = true}});
  REQUIRE(image->backups().status().kept_from == Offset(count == kBackupsMax ? 101 : 0));
}

TEST_CASE("an expired backup cannot be restored, although an earlier restore keeps it") {
  const Backup kept{
      .number = Offset(1), .name = "b", .image_end = Offset(2), .restored_at = Offset(9)};
  image_after(TieredCluster(),
              {BackupRecord{kept}, BackupRecord{BackupStatus{.kept_from = Offset(5)}}},
              RestoreTopics{"b"}, "has just expired");
}

TEST_CASE("recent restores and earlier stores are limited") {
  const TieredCluster cluster;
  MetadataTransaction restores;
  for (Offset number(100); restores.size() < kRestoresMax; number = number + 1)
    restores.emplace_back(BackupRecord{Restore{number}});
  image_after(cluster, restores, RestoreTopics{"b"}, "4096 restores");

  BackupStatus status;
  for (Random random(1); status.other_stores.size() < kOtherStoresMax;)
    status.other_stores.emplace(Uuid::random(random), kNoOffset);
  const Uuid store({5});
  const AlterBackups leave{AlterBackups::Action::kLeaveStore, store};
  REQUIRE(image_after(cluster, {BackupRecord{status}, TierStoreRecord{store}}, leave, "256 stores")
              ->tier_store() == store);
}

TEST_CASE("settings that contradict tiered storage are refused") {
  const SettingMap enable{{kRemoteStorageEnable, "true"}};
  REQUIRE(TieredCluster("false").alter(enable).find("millrace.s3.url") != std::string::npos);
  REQUIRE(TieredCluster("true", 4).alter(enable).find("feature raise") != std::string::npos);
  TieredCluster cluster;
  REQUIRE(cluster.alter({{kRemoteStorageEnable, "true"}, {"local.retention.ms", "1000"}}).empty());
  CommitTiers trimming = cluster.commit_of(0, 0);
  trimming.commits[0].record.state->is_trimmed = true;
  cluster.run(trimming);
  REQUIRE_FALSE(
      cluster.alter({{"local.retention.ms", "-2"}, {"cleanup.policy", "compact"}}).empty());
  for (const auto& [name, value] : SettingMap{{"cleanup.policy", "compact,delete"},
                                              {"retention.ms", "999"},
                                              {"local.retention.ms", "-1"},
                                              {"millrace.conditions", "true"},
                                              {"remote.log.copy.disable", "true"},
                                              {kRemoteStorageEnable, "false"}})
    REQUIRE(cluster.alter({{name, value}}).find(name) != std::string::npos);
  // Tools that declare a topic's settings replace all of them, or delete those that they do not
  // know.
  const std::string topic = "t";
  for (const bool replaces_all : {false, true}) {
    AlterConfig change{
        ConfigResource::kTopic, topic, {{"retention.ms", ConfigOperation::kSet, "5000"}}};
    if (!replaces_all)
      change.changes.push_back({kRemoteStorageEnable, ConfigOperation::kDelete, {}});
    cluster.run(AlterConfigs{.resources = {change}, .replace_all = replaces_all});
    REQUIRE(cluster.controller.committed()->topic(topic)->configs.at("retention.ms") == "5000");
    REQUIRE(cluster.controller.committed()->topic(topic)->is_backed_up());
  }
  REQUIRE(cluster.alter({{kRemoteStorageEnable, "false"}, {"remote.log.delete.on.disable", "true"}})
              .empty());
}

}  // namespace

}  // namespace millrace::controller
