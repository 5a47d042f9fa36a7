#include "controller/ops/internal_topics.h"

#include <fmt/format.h>

#include <algorithm>

#include "controller/metadata/broker_flags.h"
#include "controller/metadata/codec.h"
#include "controller/metadata/reassignment.h"
#include "controller/ops/moves.h"
#include "controller/placement/replica_plan.h"

namespace millrace::controller {
namespace {

struct InternalTopic {
  std::string_view name;
  std::string_view factor;  // the setting
  std::string_view holds;
};
constexpr InternalTopic kInternalTopics[] = {
    {"__consumer_offsets", "offsets.topic.replication.factor",
     "what consumer groups have committed"},
    {"__transaction_state", "transaction.state.log.replication.factor",
     "the state of transactions"},
    {"__share_group_state", "share.coordinator.state.topic.replication.factor",
     "what share groups have acknowledged"},
};

bool is_short_of(const Partition& partition, std::size_t factor) {
  return !is_reassigning(partition) && partition.replicas.size() < factor;
}

MetadataTransaction raise(const Context& context, const std::set<NodeId>& brokers,
                          const Topic& topic, std::size_t factor) {
  std::vector<ReplicaHost> hosts;
  for (const auto& [id, broker] : context.image.brokers())
    hosts.push_back({id, broker.rack, brokers.contains(id) && !is_cordoned(context.image, id)});
  std::vector<PlacedPartition> partitions;
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    if (!is_short_of(topic.partitions[i], factor)) continue;
    partitions.push_back({topic.name, PartitionIndex(static_cast<std::int32_t>(i)),
                          std::vector<NodeId>(topic.partitions[i].replicas)});
  }
  ReplicaPlan plan(hosts, std::move(partitions));
  plan.set_factor(topic.name, factor);
  MetadataTransaction records;
  for (const auto& move : plan.moves()) {
    const TopicPartitionId id{topic.id, move.partition};
    auto begun = begin_reassignment(context, topic, *context.image.partition(id), move.replicas);
    if (begun) records.push_back(PartitionRecord{id, std::move(*begun)});
  }
  return records;
}

}  // namespace

bool is_coordinator_topic(std::string_view topic) {
  return std::ranges::find(kInternalTopics, topic, &InternalTopic::name) !=
         std::end(kInternalTopics);
}

Status keep_compacted(std::string_view topic, const SettingMap& before, SettingMap& after) {
  constexpr std::string_view kCleanup = "cleanup.policy";
  constexpr std::string_view kCompact = "compact";
  const auto* const internal = std::ranges::find(kInternalTopics, topic, &InternalTopic::name);
  if (internal == std::end(kInternalTopics)) return {};
  const auto wanted = after.find(kCleanup);
  if (wanted != after.end() && wanted->second != kCompact) {
    const auto old = before.find(kCleanup);
    if (old == before.end() || old->second != wanted->second) {
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("{} of {} is always {}: anything else would delete {}", kCleanup,
                              topic, kCompact, internal->holds));
    }
  }
  after[std::string(kCleanup)] = kCompact;
  return {};
}

MetadataTransaction expand_internal_topics(const Context& context,
                                           const std::set<NodeId>& brokers) {
  if (context.image.version_level() < kReplicationVersion) return {};
  for (const auto& [name, setting, holds] : kInternalTopics) {
    const auto* topic = context.image.topic(name);
    if (topic == nullptr) continue;
    const auto factor = static_cast<std::size_t>(std::min<std::int64_t>(
        static_cast<std::int64_t>(brokers.size()), context.settings.get_long(setting)));
    const bool is_short =
        std::any_of(topic->partitions.begin(), topic->partitions.end(),
                    [&](const Partition& partition) { return is_short_of(partition, factor); });
    if (!is_short) continue;
    if (auto records = raise(context, brokers, *topic, factor); !records.empty()) return records;
  }
  return {};
}

}  // namespace millrace::controller
