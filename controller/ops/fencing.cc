#include "controller/ops/fencing.h"

#include <algorithm>
#include <iterator>

#include "controller/election/election.h"
#include "controller/metadata/broker_flags.h"
#include "controller/metadata/leadership.h"
#include "controller/planted.h"

namespace millrace::controller {
namespace {

/// What becomes of a partition's leadership; nothing: it stays.
using Change = std::function<std::optional<Leadership>(
    const TopicPartitionId& id, const Partition& state, const LeaderChoice& choice)>;

/// Calls `visit` with each partition and its id.
template <class Visit>
void for_each_partition(const Topic& topic, const Visit& visit) {
  for (std::size_t i = 0; i < topic.partitions.size(); ++i)
    visit(TopicPartitionId{topic.id, PartitionIndex(static_cast<std::int32_t>(i))},
          topic.partitions[i]);
}

/// A record for each topic with partitions that `change` changes.
MetadataTransaction changes(const MetadataImage& image, const Change& change) {
  MetadataTransaction records;
  LeaderChoice choice(demoted_brokers(image));
  for (const auto* topic : image.topics()) {
    LeadershipRecord record{topic->id, {}};
    for_each_partition(*topic, [&](const TopicPartitionId& id, const Partition& state) {
      auto now = change(id, state, choice);
      if (!now) return;
      if (now->leader != state.leader) choice.count_gain(now->leader);
      now->partition = id.partition;
      record.changes.push_back(std::move(*now));
    });
    if (!record.changes.empty()) records.push_back(std::move(record));
  }
  return records;
}

IsAlive in(const std::set<NodeId>& alive) {
  return [&alive](NodeId id) { return alive.count(id) != 0; };
}

/// Whether the replica of `broker` lies in a directory that is not the broker's. A directory that
/// was never told may be any.
bool lies_elsewhere(const Partition& state, const BrokerRecord& broker) {
  for (std::size_t i = 0; i < std::min(state.replicas.size(), state.directories.size()); ++i) {
    if (state.replicas[i] != broker.id) continue;
    return !state.directories[i].is_zero() && state.directories[i] != broker.directory;
  }
  return false;
}

/// Members of the ISR beside `id` that serve.
std::int64_t count_without(const Partition& state, NodeId id, const std::set<NodeId>& serving) {
  return std::count_if(state.isr.begin(), state.isr.end(),
                       [&](NodeId member) { return member != id && serving.count(member) != 0; });
}

/// Whether the ISR can do without `id`: enough other members serve to take writes.
bool has_enough_without(const Partition& state, NodeId id, const std::set<NodeId>& serving) {
  return count_without(state, id, serving) >= state.min_isr;
}

}  // namespace

std::set<NodeId> alive_in(const MetadataImage& image) {
  std::set<NodeId> alive;
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.fenced || planted(Bug::kFencedElected)) alive.insert(id);
  }
  return alive;
}

MetadataTransaction fence(const MetadataImage& image, const std::set<NodeId>& dead) {
  auto alive = alive_in(image);
  for (const auto id : dead) alive.erase(id);
  const auto stays = [&](NodeId id) { return dead.count(id) == 0; };
  auto records =
      changes(image, [&, is_alive = in(alive)](const TopicPartitionId&, const Partition& state,
                                               const LeaderChoice& choice) {
        return elected(state, stays, is_alive, choice);
      });
  for (const auto id : dead) records.push_back(BrokerFenceRecord{id, true});
  return records;
}

MetadataTransaction restarted(const MetadataImage& image, const BrokerRecord& broker,
                              const std::set<TopicPartitionId>& lost,
                              const std::set<NodeId>& serving) {
  auto alive = alive_in(image);
  alive.erase(broker.id);
  const auto is_alive = in(alive);
  MetadataTransaction moved;
  auto records = changes(
      image, [&](const TopicPartitionId& id, const Partition& state, const LeaderChoice& choice) {
        const auto stays = [&](NodeId member) {
          return member != broker.id || !has_enough_without(state, member, serving);
        };
        const bool is_whole = lost.count(id) == 0 && !lies_elsewhere(state, broker);
        if (is_whole || planted(Bug::kLostKept)) return elected(state, stays, is_alive, choice);
        auto after = without(state, broker.id, broker.directory, is_alive, choice);
        if (after) moved.push_back(PartitionRecord{id, std::move(*after)});
        return std::optional<Leadership>();
      });
  std::move(moved.begin(), moved.end(), std::back_inserter(records));
  return records;
}

MetadataTransaction remove_lost_replicas(const MetadataImage& image, const Broker& broker,
                                         const std::set<TopicPartitionId>& lost) {
  const auto alive = alive_in(image);
  MetadataTransaction records;
  for (const auto& id : lost) {
    const auto* state = image.partition(id);
    if (state == nullptr) continue;  // deleted since
    auto after = without(*state, broker.id, broker.directory, in(alive));
    if (after) records.push_back(PartitionRecord{id, std::move(*after)});
  }
  return records;
}

MetadataTransaction evict_corrupt_replica(
    const MetadataImage& image, const Broker& broker, const std::set<TopicPartitionId>& partitions,
    const std::set<NodeId>& serving, UnreadableReplicas& unreadable, MonotonicTime now,
    const std::map<TopicPartitionId, LeaderEpoch>& scrubbed_in) {
  const auto alive = alive_in(image);
  MetadataTransaction records;
  for (const auto& id : partitions) {
    const auto* state = image.partition(id);
    if (state == nullptr || !contains(state->isr, broker.id)) continue;
    std::optional<Partition> after;
    const auto can_lead = [&](NodeId node) {
      return serving.count(node) != 0 && !unreadable.contains(id, node);
    };
    std::optional<Leadership> next = handed_over(*state, broker.id, can_lead);
    const auto scrubbed = scrubbed_in.find(id);
    const bool is_leader_scrubbed = scrubbed != scrubbed_in.end() &&
                                    scrubbed->second == state->leader_epoch &&
                                    state->leader != broker.id && serving.contains(state->leader);
    const std::int32_t copies_min = is_leader_scrubbed ? 1 : kRepairCopiesMin;
    if (count_without(*state, broker.id, serving) >= std::max(copies_min, state->min_isr)) {
      after = without(*state, broker.id, broker.directory, in(alive));
      if (after && after->leader_epoch == state->leader_epoch)
        after->leader_epoch = LeaderEpoch(state->leader_epoch.value() + 1);
    } else if (state->leader == broker.id) {
      if (!next && unreadable.try_rotate_leader(id, now))
        next = handed_over(*state, broker.id, in(serving));
      if (next) lead(after.emplace(*state), *next);
    }
    if (after) records.push_back(PartitionRecord{id, std::move(*after)});
  }
  return records;
}

MetadataTransaction demote(const MetadataImage& image, NodeId id, const std::set<NodeId>& serving,
                           const UnreadableReplicas& unreadable, bool is_hung) {
  const auto stays = [id](NodeId member) { return member != id; };
  return changes(
      image, [&, is_alive = in(serving)](const TopicPartitionId& partition, const Partition& state,
                                         const LeaderChoice& choice) {
        const auto is_damaged = [&](NodeId member) {
          return member != id && unreadable.contains(partition, member);
        };
        if (state.leader != id) return std::optional<Leadership>();
        const bool is_replaceable =
            is_hung ? count_without(state, id, serving) > 0
                    : has_enough_without(state, id, serving) &&
                          std::none_of(state.isr.begin(), state.isr.end(), is_damaged);
        return is_replaceable ? elected(state, stays, is_alive, choice) : std::nullopt;
      });
}

MetadataTransaction move_leaders_off_demoted(const MetadataImage& image,
                                             const std::set<NodeId>& successors,
                                             const UnreadableReplicas& unreadable) {
  const auto demoted = demoted_brokers(image);
  if (demoted.empty()) return {};
  std::size_t moved = 0;
  return changes(
      image, [&](const TopicPartitionId& id, const Partition& state, const LeaderChoice& choice) {
        if (moved >= kHandOverMax || !demoted.contains(state.leader))
          return std::optional<Leadership>();
        const auto may_lead = [&](NodeId node) {
          return successors.contains(node) && !unreadable.contains(id, node);
        };
        auto now = handed_over(state, state.leader, may_lead, choice);
        if (now) ++moved;
        return now;
      });
}

MetadataTransaction replace_cut_off_leader(const MetadataImage& image,
                                           const BrokerHeartbeat& heartbeat,
                                           const Liveness& liveness, MonotonicTime now) {
  const auto alive = alive_in(image);
  const auto stays = [&](NodeId member) { return member != heartbeat.id; };
  return changes(image, [&](const TopicPartitionId&, const Partition& state,
                            const LeaderChoice& choice) {
    const auto can_commit = [&](NodeId next) {
      const auto follows = [&](NodeId member) {
        return stays(member) && alive.contains(member) && liveness.are_connected(next, member, now);
      };
      return follows(next) && std::ranges::count_if(state.replicas, follows) >= state.min_isr;
    };
    const bool is_replaced =
        state.leader == heartbeat.id &&
        is_cut_off_from_isr(state.replicas, state.isr, state.min_isr, heartbeat.unreachable) &&
        std::ranges::any_of(state.isr, can_commit);
    return is_replaced ? elected(state, stays, can_commit, choice) : std::nullopt;
  });
}

MetadataTransaction unfence(const MetadataImage& image, NodeId id) {
  auto alive = alive_in(image);
  alive.insert(id);
  auto records =
      changes(image, [is_alive = in(alive)](const TopicPartitionId&, const Partition& state,
                                            const LeaderChoice& choice) {
        return elected(state, [](NodeId) { return true; }, is_alive, choice);
      });
  records.insert(records.begin(), BrokerFenceRecord{id, false});
  return records;
}

MetadataTransaction hand_over(const MetadataImage& image, NodeId id) {
  const auto alive = alive_in(image);
  std::size_t moved = 0;
  auto moves =
      changes(image, [&, is_alive = in(alive)](const TopicPartitionId&, const Partition& state,
                                               const LeaderChoice& choice) {
        auto now = moved > kHandOverMax ? std::nullopt : handed_over(state, id, is_alive, choice);
        if (now && ++moved > kHandOverMax) now.reset();
        return now;
      });
  return moved > kHandOverMax ? moves : fence(image, {id});
}

MetadataTransaction elect_preferred_leaders(const MetadataImage& image,
                                            const std::set<NodeId>& steady,
                                            const UnreadableReplicas& unreadable) {
  std::size_t moved = 0;
  return changes(
      image, [&](const TopicPartitionId& id, const Partition& state, const LeaderChoice&) {
        const auto may_lead = [&](NodeId node) {
          return steady.count(node) != 0 && !unreadable.contains(id, node);
        };
        auto now =
            moved < kPreferredElectionsMax ? preferred_leadership(state, may_lead) : std::nullopt;
        if (now) ++moved;
        return now;
      });
}

}  // namespace millrace::controller
