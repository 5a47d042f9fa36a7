#include "tests/sim/cluster/tier/backup_scenario.h"

namespace millrace::sim {

namespace {

constexpr std::int64_t kDayMs = 86'400'000;

}  // namespace

controller::NewTopic BackupScenario::topic(const ClusterPlan& plan) {
  controller::NewTopic wanted{kLedger,
                              1,
                              3,
                              {},
                              {{controller::kRemoteStorageEnable, "true"},
                               {"min.insync.replicas", "2"},
                               {"retention.ms", "-1"}}};
  if (plan.is_compacted) {
    wanted.configs.emplace_back("cleanup.policy", "compact");
  } else {
    wanted.configs.emplace_back("retention.bytes", "2000");
    wanted.configs.emplace_back("min.compaction.lag.ms", std::to_string(2 * kDayMs));
  }
  return wanted;
}

void BackupScenario::start() {
  cluster_.bucket().on_delete = [this](const std::string& name) { oracle_.on_delete(name); };
  oracle_.on_image(cluster_.image());
  cluster_.bucket().corrupts_manifests = true;  // most sweeps run after the other faults
  ledger_.start();
  // No new topic could have the ledger's settings after this.
  const controller::ConfigChange lag{"log.cleaner.max.compaction.lag.ms",
                                     controller::ConfigOperation::kSet, std::to_string(kDayMs)};
  cluster_.submit_if_possible(
      {controller::AlterConfigs{{{controller::ConfigResource::kBroker, "", {lag}}}}});
  if (random_.chance(1, 4))
    cluster_.scheduler().after(std::chrono::seconds(random_.between(2, 20)),
                               [this] { oracle_.claim(); });
  adopt_later();
}

void BackupScenario::adopt_later() {
  cluster_.scheduler().after(std::chrono::milliseconds(random_.between(0, 6'000)), [this] {
    for (const auto& [store, adopted_at] : cluster_.image().backups().status().other_stores) {
      if (!cluster_.bucket().store.objects.contains(storage::claim_name(store)))
        cluster_.violate("B4: the cluster has left a store without a reason");
      oracle_.release_claim();
      if (adopted_at == kNoOffset)
        cluster_.submit_if_possible(
            {controller::AlterBackups{controller::AlterBackups::Action::kAdoptStore, store}});
    }
    adopt_later();
  });
}

void BackupScenario::on_image(const controller::MetadataImage& image) {
  oracle_.on_image(image);
  ledger_.on_image(image);
}

void BackupScenario::finish() {
  cluster_.bucket().corrupt_manifest_repeats = 4;  // more than a sweep retries
  ledger_.stop();
  if (!cluster_.run_until(std::chrono::seconds(120), [this] { return ledger_.has_stopped(); }))
    cluster_.violate("B3: all is healed, and a restore does not end");
}

void BackupScenario::check_idle() {
  oracle_.forget_acknowledged();
  if (cluster_.bucket().store.refuses_puts || cluster_.plan().has_rot) return;
  const std::int64_t round = cluster_.image().backups().status().round;
  cluster_.run_for(std::chrono::seconds(8));
  cluster_.bucket().corrupts_manifests = false;
  for (int seconds = 0; !oracle_.find_orphan(round).empty(); seconds += 2) {
    if (seconds > 180)
      return cluster_.violate("B4: no sweep deletes " + oracle_.find_orphan(round));
    cluster_.run_for(std::chrono::seconds(2));
  }
}

void BackupScenario::add_counts(EventCounts& counts) const {
  counts.add("topic restored", ledger_.restores());
  counts.add("object swept", oracle_.deleted_objects());
  counts.add("store left", cluster_.image().backups().status().other_stores.size());
}

}  // namespace millrace::sim
