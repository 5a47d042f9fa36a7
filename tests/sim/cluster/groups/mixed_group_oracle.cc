#include "tests/sim/cluster/groups/mixed_group_oracle.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::sim {

void MixedGroupOracle::on_assigned(int member, std::int32_t epoch,
                                   const std::set<PartitionIndex>& partitions,
                                   const Moment& joined) {
  if (epoch < joined.epoch)
    violated_(fmt::format("G9: member {} joined after epoch {} and is told epoch {}", member,
                          joined.epoch, epoch));
  now_.epoch = std::max(now_.epoch, epoch);
  for (const PartitionIndex partition : partitions) {
    const int owner = owners_.emplace(std::pair(epoch, partition), member).first->second;
    if (owner != member) {
      violated_(fmt::format("G4: members {} and {} both got partition {} in epoch {}", owner,
                            member, partition.value(), epoch));
    }
    last_got_[{member, partition}] = epoch;
    if (Owner& newest = now_.owners[partition]; newest.epoch < epoch) newest = {member, epoch};
  }
}

void MixedGroupOracle::on_committed(int member, PartitionIndex partition, Offset offset,
                                    const Moment& asked) {
  const Owner owner = asked.owners.at(partition);
  const std::int32_t epoch = last_got_.at({member, partition});
  if (owner.member != member && owner.epoch > epoch) {
    violated_(
        fmt::format("G3, G4: member {} committed partition {} that it had got in epoch {}, after "
                    "member {} had got "
                    "it in epoch {}",
                    member, partition.value(), epoch, owner.member, owner.epoch));
  }
  Offset& committed = now_.committed.try_emplace(partition, offset).first->second;
  committed = std::max(committed, offset);
  ++commits_;
}

void MixedGroupOracle::on_fetched(std::int32_t epoch, PartitionIndex partition, Offset offset,
                                  const Moment& asked) {
  // A member of an older epoch may have asked a coordinator that was replaced.
  if (epoch != now_.epoch) return;
  const auto committed = asked.committed.find(partition);
  if (committed == asked.committed.end() || offset >= committed->second) return;
  violated_(
      fmt::format("G1: the mixed group had committed offset {} of partition {} and is told {}",
                  committed->second.value(), partition.value(), offset.value()));
}

void MixedGroupOracle::on_forgotten(int member) {
  violated_(fmt::format("G8: the coordinator does not know member {}, whose session has not ended",
                        member));
}

}  // namespace millrace::sim
