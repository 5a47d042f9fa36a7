#pragma once

#include <algorithm>
#include <span>

#include "controller/metadata/records.h"

namespace millrace::controller {

/// The eligible leader replicas once `isr` takes the place of the ISR: none where it has min_isr
/// members, because those alone may commit from then on; else all that were in ISR or ELR and are
/// not in `isr`. A rule of the log's format: docs/formats/metadata.md.
SmallList<NodeId, 4> elr_after(const Partition& partition, const SmallList<NodeId, 4>& isr);

/// Makes `partition` what `now` says of it: another partition epoch, and another leader epoch when
/// it is led by another from now on (or by nobody); the ELR follows from the ISR. These epochs grow
/// nowhere else, except that evict_corrupt_replica() (controller/ops/fencing.h) ends a leader
/// epoch whose leader stays.
/// Requires: has_next_epochs().
void lead(Partition& partition, const Leadership& now);

/// So many other members of the ISR have to be there before a replica drops records that it cannot
/// read, to copy them again: one of them may have damage that nobody has met yet.
inline constexpr std::int32_t kRepairCopiesMin = 2;

/// Whether there are epochs left for another change.
[[nodiscard]] bool has_next_epochs(const Partition& partition);

/// Whether a leader that does not reach these nodes cannot commit, while an ISR member among them
/// could with the replicas among them. The leader then stops acknowledging, and the controller
/// replaces it. Replicas outside the ISR count, because the cut itself may have removed them.
[[nodiscard]] inline bool is_cut_off_from_isr(std::span<const NodeId> replicas,
                                              std::span<const NodeId> isr, std::int32_t min_isr,
                                              std::span<const NodeId> unreachable) {
  const auto is_beyond = [&](NodeId id) { return std::ranges::count(unreachable, id) > 0; };
  const auto members = std::ranges::count_if(isr, is_beyond);
  return members > 0 && std::ssize(isr) - members < min_isr &&
         std::ranges::count_if(replicas, is_beyond) >= min_isr;
}

}  // namespace millrace::controller
