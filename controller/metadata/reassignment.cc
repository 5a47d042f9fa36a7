#include "controller/metadata/reassignment.h"

#include <algorithm>
#include <iterator>

namespace millrace::controller {
namespace {

std::uint32_t all_replicas_mask(const Partition& partition) {
  return (std::uint32_t{1} << std::min(partition.replicas.size(), kReassignmentReplicasMax)) - 1;
}

}  // namespace

bool has_valid_reassignment(const Partition& partition) {
  if (!is_reassigning(partition)) return true;
  const std::uint32_t all = all_replicas_mask(partition);
  return partition.replicas.size() <= kReassignmentReplicasMax &&
         ((partition.adding | partition.removing) & ~all) == 0 && partition.removing != all &&
         partition.adding != all;
}

bool has_new_replica(const Partition& before, const Partition& after) {
  const bool is_unclean = before.leader == kNoNode && after.leader != kNoNode &&
                          !contains(before.isr, after.leader) &&
                          !contains(before.elr, after.leader);
  return is_unclean || std::any_of(after.replicas.begin(), after.replicas.end(),
                                   [&](NodeId id) { return !contains(before.replicas, id); });
}

std::vector<NodeId> replicas_in(const Partition& partition, std::uint32_t mask) {
  std::vector<NodeId> chosen;
  for (std::size_t i = 0; i < std::min(partition.replicas.size(), kReassignmentReplicasMax); ++i) {
    if ((mask >> i & 1) != 0) chosen.push_back(partition.replicas[i]);
  }
  return chosen;
}

std::vector<NodeId> target_replicas(const Partition& partition) {
  return is_reassigning(partition) ? replicas_in(partition, ~partition.removing)
                                   : std::vector<NodeId>(partition.replicas);
}

std::vector<NodeId> original_replicas(const Partition& partition) {
  return is_reassigning(partition) ? replicas_in(partition, ~partition.adding)
                                   : std::vector<NodeId>(partition.replicas);
}

Partition with_replicas(const Partition& partition, const std::vector<NodeId>& replicas,
                        const std::vector<DirectoryId>& directories) {
  Partition after = partition;
  after.replicas = replicas;
  after.directories = directories;
  after.adding = after.removing = 0;
  after.throttle = 0;
  const auto keep = [&](const SmallList<NodeId, 4>& members) {
    SmallList<NodeId, 4> kept;
    std::copy_if(members.begin(), members.end(), std::back_inserter(kept), [&](NodeId id) {
      return std::find(replicas.begin(), replicas.end(), id) != replicas.end();
    });
    return kept;
  };
  after.isr = keep(partition.isr);
  after.elr = keep(partition.elr);
  return after;
}

}  // namespace millrace::controller
