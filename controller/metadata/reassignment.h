#pragma once

#include <cstddef>
#include <vector>

#include "controller/metadata/records.h"

/// Partition reassignment (KIP-455). The new replicas are added to the existing ones; when all
/// target replicas are in sync, the old ones are removed. Until then the reassignment can be
/// cancelled.
namespace millrace::controller {

/// The most replicas that a partition may have during a reassignment, old and new ones together.
inline constexpr std::size_t kReassignmentReplicasMax = 16;

[[nodiscard]] inline bool is_reassigning(const Partition& partition) {
  return (partition.adding | partition.removing) != 0;
}
/// Whether the masks `adding` and `removing` name only existing replicas, and neither names all.
[[nodiscard]] bool has_valid_reassignment(const Partition& partition);

/// Whether this change gives a node a replica: either an added one, or, if an unclean election
/// picks an out-of-sync replica, possibly an empty one that replaces a lost one.
[[nodiscard]] bool has_new_replica(const Partition& before, const Partition& after);

/// Returns the replicas whose bits are set in `mask`, in the order of the assignment.
[[nodiscard]] std::vector<NodeId> replicas_in(const Partition& partition, std::uint32_t mask);
/// Return the partition's replicas after the reassignment, and before it.
[[nodiscard]] std::vector<NodeId> target_replicas(const Partition& partition);
[[nodiscard]] std::vector<NodeId> original_replicas(const Partition& partition);

/// Returns the partition with these replicas, and without other members in its ISR and ELR. The
/// caller has to update the leader. `directories` has the log directory of each replica.
[[nodiscard]] Partition with_replicas(const Partition& partition,
                                      const std::vector<NodeId>& replicas,
                                      const std::vector<DirectoryId>& directories);

}  // namespace millrace::controller
