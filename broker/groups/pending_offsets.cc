#include "broker/groups/pending_offsets.h"

#include <algorithm>

namespace millrace::broker {

void PendingOffsets::add(ProducerId producer, const NamedPartition& partition,
                         CommittedOffset offset) {
  auto& line = pending_[partition];
  std::erase_if(line, [&](const Pending& each) { return each.producer == producer; });
  line.push_back({producer, std::move(offset)});
}

std::vector<std::pair<NamedPartition, CommittedOffset>> PendingOffsets::end(ProducerId producer,
                                                                            bool is_commit) {
  std::vector<std::pair<NamedPartition, CommittedOffset>> committed;
  for (auto& [partition, line] : pending_) {
    const auto own = std::ranges::find(line, producer, &Pending::producer);
    if (own == line.end()) continue;
    if (is_commit) committed.emplace_back(partition, std::move(own->offset));
    line.erase(is_commit ? line.begin() : own, own + 1);
  }
  std::erase_if(pending_, [](const auto& each) { return each.second.empty(); });
  return committed;
}

std::vector<NamedPartition> PendingOffsets::partitions() const {
  std::vector<NamedPartition> all;
  all.reserve(pending_.size());
  for (const auto& [partition, line] : pending_) all.push_back(partition);
  return all;
}

}  // namespace millrace::broker
