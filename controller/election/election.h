#pragma once

#include <functional>
#include <optional>

#include "controller/election/leader_choice.h"
#include "controller/metadata/image.h"

/// Who leads a partition: pure functions of its state and of who is alive. Only a member of the ISR
/// or, where none of them lives, of the ELR ever leads; nothing here elects another one.
///
/// Why those have every committed record: the high watermark is the least durable end in the
/// leader's maximal ISR, which contains the committed one and all that the leader would add to it,
/// and it moves only while the ISR has min_isr members. A leader hears of a smaller ISR after it is
/// committed, so it waits for who has left it for longer than it need, never for less; and the ELR
/// is emptied in the very record from which on fewer may commit.
namespace millrace::controller {

using IsAlive = std::function<bool(NodeId)>;
/// Whether a member of the ISR keeps its place.
using Stays = std::function<bool(NodeId)>;

/// The chosen one of the replicas that are alive and in the ISR; kNoNode when none is.
NodeId preferred_leader(const Partition& partition, const IsAlive& is_alive,
                        const LeaderChoice& choice = {});

/// The leadership once those who do not stay have left the ISR. A leader that is alive stays, else
/// a live member of the ISR is chosen, else one of the ELR, which is the ISR from
/// then on. Where nobody can lead nobody leaves: nothing is committed until one of them is back,
/// and the first will do. Nothing when it is so already. The index of the partition is the caller's
/// to set.
std::optional<Leadership> elected(const Partition& partition, const Stays& stays,
                                  const IsAlive& is_alive, const LeaderChoice& choice = {});

/// The state in which `replica`, which misses records, is out of ISR and ELR even as their last
/// member. It has them again when a leader says so; without any member nobody ever leads.
/// `directory` is where the replica lies from now on. Nothing when the state is so already.
std::optional<Partition> without(const Partition& partition, NodeId replica, DirectoryId directory,
                                 const IsAlive& is_alive, const LeaderChoice& choice = {});

/// The leadership of another living member of the ISR than `leader`, which stays in it. Nothing
/// when `leader` does not lead or there is no other. The index is the caller's, as above.
std::optional<Leadership> handed_over(const Partition& partition, NodeId leader,
                                      const IsAlive& is_alive, const LeaderChoice& choice = {});

/// The leadership of the first replica of the assignment. Nothing when it leads already, or is not
/// alive, or not in the ISR, and where nobody leads. The index is the caller's, as above.
std::optional<Leadership> preferred_leadership(const Partition& partition, const IsAlive& is_alive);

}  // namespace millrace::controller
