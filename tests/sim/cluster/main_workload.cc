#include "tests/sim/cluster/main_workload.h"

#include <algorithm>

#include "tests/sim/cluster/replica_check.h"

namespace millrace::sim {
namespace {

/// Without faults, the clients have sent and read everything within this time.
constexpr Duration kCatchUpTime = std::chrono::seconds(60);

}  // namespace

controller::NewTopic MainWorkload::topic(const ClusterPlan& plan) {
  controller::NewTopic wanted;
  wanted.name = kMainTopic;
  wanted.partitions = plan.partitions;
  wanted.replication_factor = plan.has_two_replicas ? 2 : 3;
  wanted.configs = {{"min.insync.replicas", std::to_string(plan.min_isr)},
                    {"segment.bytes", std::to_string(plan.segment_bytes)}};
  if (plan.has_retention) wanted.configs.emplace_back("retention.bytes", "5000");
  if (plan.is_compacted)
    wanted.configs.emplace_back("cleanup.policy",
                                plan.has_retention ? "compact,delete" : "compact");
  return wanted;
}

void MainWorkload::start() {
  const ClusterPlan& plan = cluster_.plan();
  for (const auto& id : cluster_.partitions()) {
    if (plan.is_compacted) cluster_.oracle().allow_compaction(id);
    if (plan.has_retention) cluster_.oracle().allow_start(id, Offset(INT64_MAX));
    const int number = 1 + id.partition.value();
    producers_.push_back(std::make_unique<IdempotentProducer>(
        cluster_.clients(), random_.fork(), id.partition, number, plan.producer_pause));
    plain_producers_.push_back(std::make_unique<PlainProducer>(
        cluster_.clients(), random_.fork(), id.partition,
        plan.is_orderly ? plan.producer_pause / 4 : 4 * plan.producer_pause,
        plan.has_only_zone_faults));
    consumers_.push_back(
        std::make_unique<Consumer>(cluster_.clients(), random_.fork(), id.partition));
  }
  session_checker_.emplace(cluster_.clients(), random_.fork(), plan.partitions);
}

bool MainWorkload::has_written(std::uint64_t batches, MonotonicTime since) const {
  return std::ranges::all_of(producers_,
                             [&](const auto& each) { return each->acked_since(since) >= batches; });
}

void MainWorkload::restart_a_follower() {
  for (auto& [id, broker] : cluster_.brokers()) {
    if (!broker.process || id == cluster_.topic()->partitions.front().leader) continue;
    cluster_.crash(broker, Death::kKilled);
    return cluster_.start(broker);
  }
}

void MainWorkload::read_from_start() {
  for (auto& each : std::exchange(consumers_, {})) {
    each->finish();
    past_consumers_.push_back(std::move(each));
  }
  const auto since = cluster_.now();
  for (const auto& id : cluster_.partitions())
    consumers_.push_back(
        std::make_unique<Consumer>(cluster_.clients(), random_.fork(), id.partition));
  // A tier may have a thousand tiny objects, and a small cache.
  const Duration limit = cluster_.plan().scenarios.tier ? 10 * kCatchUpTime : kCatchUpTime;
  const bool read = cluster_.run_until(limit, [&] {
    return std::all_of(consumers_.begin(), consumers_.end(),
                       [&](const auto& each) { return each->is_at_end(since); });
  });
  if (!read) cluster_.violate("L1: a consumer does not get to the end");
}

void MainWorkload::check_reads() {
  for (auto& each : plain_producers_) each->finish();
  for (auto& each : producers_) each->finish();
  const bool sent = cluster_.run_until(kCatchUpTime, [&] {
    return std::all_of(producers_.begin(), producers_.end(),
                       [](const auto& each) { return each->is_done(); });
  });
  if (!sent) cluster_.violate("L1: a producer does not get rid of its records");
  // After this wait, a batch that is not retried is either stored or never will be.
  cluster_.run_for(std::chrono::seconds(4));
  // A replica that comes back to an idle partition has to learn what is committed.
  if (random_.chance(1, 8)) restart_a_follower();
  if (!cluster_.run_until(kCatchUpTime, [&] { return has_converged(cluster_); }))
    cluster_.violate("L2: a replica does not get what its leader has");
  // Each replica compacts independently. A consumer that switches leaders may read a value from the
  // first and find its tombstone already removed on the second.
  for (bool must_read = true; must_read;) {
    read_from_start();
    must_read = cluster_.plan().is_compacted &&
                std::ranges::any_of(consumers_, &Consumer::has_switched_nodes);
  }
  session_checker_->finish();
  compare_replicas(cluster_);
  const auto ids = cluster_.partitions();
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const Consumer& reader = *consumers_[i];
    cluster_.oracle().check_all(ids[i], reader.start(), reader.read());
    cluster_.leases().check_losses(ids[i], reader.read());
    if (cluster_.plan().is_compacted)
      cluster_.oracle().check_keys(ids[i], reader.start(), reader.last_of_keys());
  }
}

std::string MainWorkload::describe() const {
  std::string text;
  for (const auto& each : producers_) text += each->describe() + "\n";
  for (const auto& each : consumers_) text += each->describe() + "\n";
  return text;
}

}  // namespace millrace::sim
