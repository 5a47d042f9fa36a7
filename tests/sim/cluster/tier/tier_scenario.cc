#include "tests/sim/cluster/tier/tier_scenario.h"

#include <fmt/format.h>

#include "tests/sim/cluster/main_workload.h"
#include "tests/sim/cluster/tier/ledger_client.h"

namespace millrace::sim {

namespace {

constexpr Duration kTierSettleTime = std::chrono::seconds(90);

bool has_setting(const controller::Topic& topic, const char* name) {
  const auto found = topic.configs.find(name);
  return found != topic.configs.end() && found->second == "true";
}

}  // namespace

void TierScenario::act_later() {
  cluster_.scheduler().after(std::chrono::milliseconds(random_.between(0, 2'000)), [this] {
    if (is_healed_) return;
    for (const controller::Topic* topic : cluster_.image().topics()) maybe_alter(*topic);
    bool& is_down = cluster_.bucket().store.is_down;
    is_down = is_down ? random_.chance(2, 3) : random_.chance(1, 30);
    if (random_.chance(1, 5))
      workload_.consumer(random_.below(cluster_.partitions().size())).read_again();
    act_later();
  });
}

/// The controller refuses internal topics.
void TierScenario::maybe_alter(const controller::Topic& topic) {
  if (topic.name.starts_with(kLedger)) return;
  const bool is_enabled = has_setting(topic, controller::kRemoteStorageEnable);
  if (is_enabled && !switches_off_ && topic.name == kMainTopic && cluster_.plan().is_compacted &&
      random_.chance(1, 4))
    return pause_uploads(!has_setting(topic, "remote.log.copy.disable"));
  if (is_enabled ? !switches_off_ || !random_.chance(1, 8) : random_.chance(1, 3)) return;
  controller::AlterConfig change{controller::ConfigResource::kTopic, topic.name, {}};
  const auto set = [&](const char* name, std::string value) {
    change.changes.push_back({name, controller::ConfigOperation::kSet, std::move(value)});
  };
  set(controller::kRemoteStorageEnable, is_enabled ? "false" : "true");
  set("remote.log.delete.on.disable", "true");
  // The ScrubScenario expects corrupt records to stay.
  if (!has_setting(topic, "millrace.conditions") && !topic.configs.contains("cleanup.policy") &&
      !cluster_.plan().has_rot)
    set(random_.chance(1, 2) ? "local.retention.ms" : "local.retention.bytes",
        std::to_string(random_.chance(1, 2) ? 0 : random_.between(0, 4'000)));
  cluster_.submit_if_possible({controller::AlterConfigs{{std::move(change)}}});
}

/// Compaction goes on meanwhile.
void TierScenario::pause_uploads(bool is_paused) {
  const controller::ConfigChange change{
      "remote.log.copy.disable", controller::ConfigOperation::kSet, is_paused ? "true" : "false"};
  cluster_.submit_if_possible(
      {controller::AlterConfigs{{{controller::ConfigResource::kTopic, kMainTopic, {change}}}}});
}

void TierScenario::on_faults_ended() {
  is_healed_ = true;
  FaultyBucket& bucket = cluster_.bucket();
  bucket.has_faults = bucket.store.is_down = false;
  bucket.store.refuses_puts = loses_disks_;  // so that tiers end inside transactions
}

std::string TierScenario::why_unsettled(const std::set<TopicPartitionId>& ids) const {
  for (const auto& [node, stats] : cluster_.all_replicas()) {
    const controller::TierState* const tier = cluster_.image().tier(stats.id);
    if (!ids.contains(stats.id) || tier == nullptr) continue;
    const controller::Topic& topic = *cluster_.image().topic(stats.id.topic_id);
    const auto what =
        fmt::format("{}-{} on node {} ", stats.topic, stats.id.partition.value(), node.value());
    if (stats.high_watermark < tier->end) return what + "ends below its tier";
    if (stats.log_start != tier->start) return what + "has another log start offset than its tier";
    if (stats.oldest_transaction && stats.oldest_transaction->first_offset < tier->end &&
        !tier->is_empty() && !topic.is_read_only())
      return what + "has an open transaction that its tier has decided";
    if (stats.is_leader && has_setting(topic, controller::kRemoteStorageEnable) &&
        tier->end < stats.last_stable_offset)
      return what + "has records that are not uploaded";
  }
  return "";
}

void TierScenario::await_settled(const std::set<TopicPartitionId>& ids) {
  for (const MonotonicTime end = cluster_.now() + kTierSettleTime; !why_unsettled(ids).empty();) {
    if (cluster_.now() >= end) return cluster_.violate("S4: " + why_unsettled(ids));
    if (has_lost_disks_) elect_unclean_leaders();
    cluster_.run_for(std::chrono::seconds(1));
  }
}

void TierScenario::check_idle() {
  if (has_setting(*cluster_.topic(), "remote.log.copy.disable")) pause_uploads(false);
  for (const auto& [node, stats] : cluster_.all_replicas())
    trimmed_replicas_ += stats.tier && stats.tier->local_start > stats.log_start ? 1 : 0;
  const std::vector<TopicPartitionId> ids = cluster_.partitions();
  if (loses_disks_) return;
  await_settled({ids.begin(), ids.end()});
  oracle_.compare_keys();
}

void TierScenario::elect_unclean_leaders() {
  controller::ElectLeaders election{{}, true};
  for (const auto& [id, state] : cluster_.image().tiers()) {
    cluster_.oracle().allow_unclean_election(id);
    election.partitions.push_back({cluster_.image().topic(id.topic_id)->name, id.partition});
  }
  cluster_.submit_if_possible({std::move(election)});
}

/// Empty replicas become the leaders. A broker that has kept its disk returns afterwards, with
/// records beyond the tiers.
void TierScenario::check_last() {
  if (!loses_disks_ || cluster_.plan().has_rot || cluster_.plan().scenarios.mirror) return;
  cluster_.cut_off_clients();
  cluster_.run_for(std::chrono::seconds(5));
  has_lost_disks_ = true;
  std::set<TopicPartitionId> ids;
  for (const auto& [node, stats] : cluster_.all_replicas()) {
    cluster_.oracle().allow_unclean_election(stats.id);
    ids.insert(stats.id);
  }
  SimBroker* const survivor = random_.chance(1, 2) ? &cluster_.brokers().begin()->second : nullptr;
  for (auto& [id, broker] : cluster_.brokers()) {
    cluster_.crash(broker, Death::kPowerCut);
    broker.stays_away = &broker == survivor;
    if (!broker.stays_away) cluster_.change_disk(broker);
    broker.machine.is_harmed = true;
    cluster_.start(broker);
  }
  cluster_.bucket().store.refuses_puts = false;
  cluster_.run_for(std::chrono::seconds(12));
  elect_unclean_leaders();
  cluster_.run_for(std::chrono::seconds(3));
  if (survivor != nullptr) {
    survivor->stays_away = false;
    cluster_.start(*survivor);
    cluster_.run_for(std::chrono::seconds(5));
  }
  await_settled(ids);
  oracle_.compare_keys();
}

void TierScenario::add_counts(EventCounts& counts) const {
  counts.add("replica without its oldest records", trimmed_replicas_);
  counts.add("transaction across the end of a tier", oracle_.spanning_transactions());
  counts.add("merged tier read again", oracle_.merges());
  counts.add("page of a manifest", oracle_.pages());
  counts.add("compacted tier compared", oracle_.compared_tiers());
  counts.add("disks of a tiered cluster lost", has_lost_disks_ ? 1 : 0);
}

}  // namespace millrace::sim
