#include "tests/sim/cluster/groups/group_oracle.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::sim {

void GroupOracle::on_assigned(int member, std::int32_t generation,
                              const std::vector<PartitionIndex>& partitions, const Moment& asked) {
  if (generation < asked.generation) {
    violated_(fmt::format("G3: member {} got an assignment of generation {} after one of {}",
                          member, generation, asked.generation));
  }
  now_.generation = std::max(now_.generation, generation);
  for (const PartitionIndex partition : partitions) {
    const int owner = owners_.emplace(std::pair(generation, partition), member).first->second;
    if (owner == member) continue;
    violated_(fmt::format("G4: members {} and {} both read partition {} in generation {}", owner,
                          member, partition.value(), generation));
  }
}

void GroupOracle::on_committed(std::int32_t generation, PartitionIndex partition, Offset offset,
                               const Moment& asked) {
  if (generation < asked.generation) {
    violated_(
        fmt::format("G3: a commit of generation {} was taken for partition {}, after "
                    "generation {} had begun",
                    generation, partition.value(), asked.generation));
  }
  Offset& committed = now_.committed.try_emplace(partition, offset).first->second;
  committed = std::max(committed, offset);
  ++commits_;
}

void GroupOracle::on_fetched(std::int32_t generation, PartitionIndex partition, Offset offset,
                             const Moment& asked) {
  // A member of an older generation may read stale offsets.
  if (generation != now_.generation) return;
  const auto committed = asked.committed.find(partition);
  if (committed == asked.committed.end() || offset >= committed->second) return;
  violated_(fmt::format("G1: the group had committed offset {} of partition {} and is told {}",
                        committed->second.value(), partition.value(), offset.value()));
}

}  // namespace millrace::sim
