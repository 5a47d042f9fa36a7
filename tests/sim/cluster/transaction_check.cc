#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>

#include "tests/sim/cluster/cluster_world.h"

namespace millrace::sim {
namespace {

constexpr int kTransactionalProducers = 2;
/// After the last fault, transactions commit again within this time.
constexpr Duration kCommitsAgain = std::chrono::seconds(60);
/// The producers' transaction timeout, plus a margin for a late transaction.
constexpr Duration kStableTime = std::chrono::seconds(13);
constexpr Duration kReadCommittedTime = std::chrono::seconds(60);

}  // namespace

void ClusterWorld::start_transactions() {
  for (int number = 1; number <= kTransactionalProducers; ++number)
    transactors_.push_back(std::make_unique<TransactionalProducer>(*clients_, random_.fork(),
                                                                   transaction_oracle_, number));
  start_committed_readers();
}

void ClusterWorld::start_committed_readers() {
  for (std::int32_t index = 0; index < kTransactionalPartitions; ++index)
    committed_readers_.push_back(std::make_unique<CommittedReader>(
        *clients_, random_.fork(), transaction_oracle_, PartitionIndex(index)));
}

bool ClusterWorld::has_open_transaction() const {
  return std::ranges::any_of(brokers_, [](const auto& each) {
    return each.second.process &&
           std::ranges::any_of(each.second.process->partition_stats(), [](const auto& stats) {
             return stats.is_leader && stats.oldest_transaction;
           });
  });
}

/// T9: the same records give the same open transactions, whether a replica has appended them,
/// copied them from a compacted log, or read them after a restart.
void ClusterWorld::compare_open_transactions() {
  std::map<std::pair<TopicPartitionId, Offset>, Offset> stable_by_end;
  for (const auto& [id, broker] : brokers_) {
    if (!broker.process) continue;
    for (const auto& stats : broker.process->partition_stats()) {
      if (stats.is_offline || !stats.is_in_sync || stats.high_watermark != stats.log_end) continue;
      // A transaction's start is unknown where the source has deleted its first records.
      if (stats.topic == kMirroredTopic && stats.log_start > Offset(0)) continue;
      const Offset stable =
          stable_by_end.try_emplace({stats.id, stats.log_end}, stats.last_stable_offset)
              .first->second;
      if (stable == stats.last_stable_offset) continue;
      oracle_.violate(fmt::format(
          "T9: {}-{} ends at {} with last stable offset {} on node {}, and {} on another one",
          stats.topic, stats.id.partition.value(), stats.log_end.value(),
          stats.last_stable_offset.value(), id.value(), stable.value()));
    }
  }
}

void ClusterWorld::check_transactions() {
  if (transactors_.empty()) return;
  const std::uint64_t before = transaction_oracle_.commits();
  if (!run_until(kCommitsAgain, [&] { return transaction_oracle_.commits() > before + 2; }))
    oracle_.violate("L1: all is healed, and no transaction commits");
  for (auto& each : transactors_) each->finish();
  run_until(kRequestTimeout, [] { return false; });
  if (!run_until(kStableTime, [&] { return !has_open_transaction(); }))
    oracle_.violate("T5: a transaction stays open although its producer is gone");
  const auto first = static_cast<std::ptrdiff_t>(committed_readers_.size());
  start_committed_readers();
  const std::span fresh(committed_readers_.begin() + first, committed_readers_.end());
  if (!run_until(kReadCommittedTime, [&] {
        return std::ranges::all_of(fresh, [](const auto& each) { return each->is_at_end(); });
      }))
    oracle_.violate("T5: a reader with read_committed does not get to the end");
  std::vector<CommittedView> views;
  for (const auto& each : fresh) views.push_back(each->view());
  transaction_oracle_.check_all(views);
  run_.transactions = transaction_oracle_.commits();
}

}  // namespace millrace::sim
