#include "controller/election/election.h"

#include <algorithm>
#include <iterator>

#include "controller/metadata/leadership.h"
#include "controller/planted.h"

namespace millrace::controller {
namespace {

/// Returns kNoNode if none of `members` is alive.
NodeId chosen_among(const SmallList<NodeId, 4>& members, const Partition& partition,
                    const IsAlive& is_alive, const LeaderChoice& choice) {
  return choice.choose(partition, [&](NodeId id) { return contains(members, id) && is_alive(id); });
}

/// Who leads when `isr` is the ISR of what was `partition`.
Leadership led(const Partition& partition, SmallList<NodeId, 4> isr, const IsAlive& is_alive,
               const LeaderChoice& choice) {
  const bool stays = contains(isr, partition.leader) && is_alive(partition.leader);
  auto leader = stays ? partition.leader : chosen_among(isr, partition, is_alive, choice);
  if (leader == kNoNode) {
    leader =
        chosen_among(planted(Bug::kElrIgnored) ? partition.replicas : elr_after(partition, isr),
                     partition, is_alive, choice);
    if (leader != kNoNode) isr = {leader};
  }
  return {{}, leader, std::move(isr)};
}

template <class List>
void remove(List& members, NodeId id) {
  members.erase(std::remove(members.begin(), members.end(), id), members.end());
}

}  // namespace

NodeId preferred_leader(const Partition& partition, const IsAlive& is_alive,
                        const LeaderChoice& choice) {
  return chosen_among(partition.isr, partition, is_alive, choice);
}

std::optional<Leadership> elected(const Partition& partition, const Stays& stays,
                                  const IsAlive& is_alive, const LeaderChoice& choice) {
  const auto& before = partition.isr;
  if (is_alive(partition.leader) && std::all_of(before.begin(), before.end(), stays))
    return std::nullopt;  // most are settled
  SmallList<NodeId, 4> isr;
  std::copy_if(before.begin(), before.end(), std::back_inserter(isr), stays);
  auto now = led(partition, std::move(isr), is_alive, choice);
  if (now.leader == kNoNode) now.isr = before;
  if (now.leader == partition.leader && now.isr == before) return std::nullopt;
  return now;
}

std::optional<Partition> without(const Partition& partition, NodeId replica, DirectoryId directory,
                                 const IsAlive& is_alive, const LeaderChoice& choice) {
  auto after = partition;
  remove(after.isr, replica);
  remove(after.elr, replica);
  for (std::size_t i = 0; i < after.replicas.size() && i < after.directories.size(); ++i) {
    if (after.replicas[i] == replica) after.directories[i] = directory;
  }
  const auto now = led(after, after.isr, is_alive, choice);
  if (now.leader == partition.leader && now.isr == partition.isr && after == partition)
    return std::nullopt;
  lead(after, now);
  return after;
}

std::optional<Leadership> handed_over(const Partition& partition, NodeId leader,
                                      const IsAlive& is_alive, const LeaderChoice& choice) {
  if (partition.leader != leader) return std::nullopt;
  const auto next =
      preferred_leader(partition, [&](NodeId id) { return id != leader && is_alive(id); }, choice);
  if (next == kNoNode) return std::nullopt;
  return Leadership{{}, next, partition.isr};
}

std::optional<Leadership> preferred_leadership(const Partition& partition,
                                               const IsAlive& is_alive) {
  if (partition.leader == kNoNode || partition.leader == partition.replicas.front())
    return std::nullopt;
  const auto first = partition.replicas.front();
  if (!contains(partition.isr, first) || !is_alive(first)) return std::nullopt;
  return Leadership{{}, first, partition.isr};
}

}  // namespace millrace::controller
