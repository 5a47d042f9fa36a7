#include "broker/partition/producer_budget.h"

#include <algorithm>
#include <vector>

#include "storage/log/producer_eviction.h"

namespace millrace::broker {

void ProducerBudget::count(Partition& partition) {
  if (!partition.replica().log) return;
  const storage::ProducerState& state = partition.replica().log->producers();
  ShardAccount& account = partition.account();
  producers_ +=
      state.producers().size() - std::exchange(account.producers, state.producers().size());
  aborted_bytes_ +=
      state.aborted().bytes() - std::exchange(account.aborted_bytes, state.aborted().bytes());
  // A truncation replaces the state, and with it the count.
  evictions_ += state.eviction_count() - std::min(account.evictions, state.eviction_count());
  account.evictions = state.eviction_count();
}

void ProducerBudget::forget(Partition& partition) {
  producers_ -= partition.account().producers;
  aborted_bytes_ -= partition.account().aborted_bytes;
}

void ProducerBudget::enforce(const Partitions& partitions) {
  remaining_ = std::min(remaining_, producers_);
  if (producers_ <= std::max(producers_max_, remaining_ + producers_max_ / 16)) return;
  std::vector<storage::Log*> logs;
  for (const auto& [id, partition] : partitions) {
    if (partition->account().producers > 0) logs.push_back(partition->replica().log.get());
  }
  remaining_ = storage::evict_producers(logs, producers_max_);
  for (const auto& [id, partition] : partitions) count(*partition);
}

}  // namespace millrace::broker
