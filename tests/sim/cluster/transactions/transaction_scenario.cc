#include "tests/sim/cluster/transactions/transaction_scenario.h"

#include <algorithm>
#include <span>

namespace millrace::sim {
namespace {

constexpr int kTransactionalProducers = 2;
/// After the last fault, transactions commit again within this time.
constexpr Duration kCommitsAgain = std::chrono::seconds(60);
/// The producers' transaction timeout, plus a margin for a late transaction.
constexpr Duration kStableTime = std::chrono::seconds(13);
constexpr Duration kReadCommittedTime = std::chrono::seconds(60);

}  // namespace

controller::NewTopic TransactionScenario::topic(const ClusterPlan& plan) {
  controller::NewTopic topic{kTransactionalTopic, kTransactionalPartitions, 3};
  topic.configs = {{"segment.bytes", "2000"},
                   {"retention.ms", "-1"},
                   {"cleanup.policy", plan.is_compacted ? "compact" : "delete"}};
  if (plan.scenarios.conditions) topic.configs.emplace_back("millrace.conditions", "true");
  return topic;
}

void TransactionScenario::start() {
  for (int number = 1; number <= kTransactionalProducers; ++number)
    producers_.push_back(std::make_unique<TransactionalProducer>(
        cluster_.clients(), random_.fork(), oracle_, number, cluster_.plan().scenarios.conditions));
  start_readers();
}

void TransactionScenario::start_readers() {
  for (std::int32_t index = 0; index < kTransactionalPartitions; ++index)
    readers_.push_back(std::make_unique<CommittedReader>(cluster_.clients(), random_.fork(),
                                                         oracle_, PartitionIndex(index)));
}

bool TransactionScenario::has_open_transaction() const {
  return std::ranges::any_of(cluster_.all_replicas(), [](const auto& each) {
    return each.second.is_leader && each.second.oldest_transaction;
  });
}

void TransactionScenario::finish() {
  const std::uint64_t before = oracle_.commits();
  if (!cluster_.run_until(kCommitsAgain, [&] { return oracle_.commits() > before + 2; }))
    cluster_.violate("L1: all is healed, and no transaction commits");
  for (auto& each : producers_) each->finish();
  cluster_.run_for(kRequestTimeout);
  if (!cluster_.run_until(kStableTime, [&] { return !has_open_transaction(); }))
    cluster_.violate("T5: a transaction stays open although its producer is gone");
  const auto first = static_cast<std::ptrdiff_t>(readers_.size());
  start_readers();
  const std::span fresh(readers_.begin() + first, readers_.end());
  if (!cluster_.run_until(kReadCommittedTime, [&] {
        return std::ranges::all_of(fresh, [](const auto& each) { return each->is_at_end(); });
      }))
    cluster_.violate("T5: a reader with read_committed does not get to the end");
  std::vector<CommittedView> views;
  for (const auto& each : fresh) views.push_back(each->view());
  oracle_.check_all(views);
}

void TransactionScenario::add_counts(EventCounts& counts) const {
  counts.add("transactions committed", oracle_.commits());
  if (!cluster_.plan().scenarios.conditions) return;
  for (const auto& each : producers_)
    counts.add("conditional batch stored in a transaction", each->conditions_met());
}

std::string TransactionScenario::describe() const {
  std::string text;
  for (const auto& each : producers_) text += each->describe() + "\n";
  for (const auto& each : readers_) text += each->describe() + "\n";
  return text;
}

}  // namespace millrace::sim
