#include "cli/records/preflight.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

#include "cli/commands/node_conditions.h"
#include "cli/commands/topic_configs.h"
#include "cli/commands/topic_items.h"
#include "cli/records/property_names.h"

namespace millrace::cli {
namespace {

using kafka::KafkaError;
using kafka::MetadataResponse;

/// A dead leader is replaced within this, even if its death has to be inferred from its silence.
constexpr std::chrono::seconds kFailoverMax{5};
constexpr std::chrono::milliseconds kLookAgain{100};

Answer<void> check_partitions_exist(const MetadataResponse::MetadataResponseTopic& topic,
                                    const std::vector<long long>& wanted) {
  const auto count = static_cast<long long>(topic.partitions.size());
  for (const auto partition : wanted) {
    if (partition < count) continue;
    const auto name = topic.name.value_or("");
    return problem({ExitCode::kFailed, "UNKNOWN_TOPIC_OR_PARTITION", name,
                    fmt::format("topic {} has no partition {}: it has {} (0 to {})", name,
                                partition, count, count - 1),
                    fmt::format("millrace topic alter {} --partitions N adds some", name)});
  }
  return {};
}

Answer<std::set<NodeId>> leaders_of(const MetadataResponse::MetadataResponseTopic& topic,
                                    const std::vector<long long>& wanted) {
  std::set<NodeId> leaders;
  for (const auto& partition : topic.partitions) {
    const long long number = partition.partition_index.value();
    const bool named = std::find(wanted.begin(), wanted.end(), number) != wanted.end();
    if (!wanted.empty() && !named) continue;
    if (partition.leader_id == kNoNode) {
      const auto name = topic.name.value_or("");
      return problem({ExitCode::kFailed, "LEADER_NOT_AVAILABLE", name,
                      fmt::format("partition {} of topic {} has no leader", number, name),
                      fmt::format("millrace topic describe {} shows its replicas", name)});
    }
    leaders.insert(partition.leader_id);
  }
  return leaders;
}

/// `has_leaders`: false when a leader is missing or cannot be reached, which another may replace.
Answer<void> look_at_topic(Client& client, const std::string& topic,
                           const std::vector<long long>& partitions, bool& has_leaders) {
  has_leaders = true;
  auto metadata = client.metadata_of({topic});
  if (!metadata) return problem(std::move(metadata).error());
  if (partitions.empty()) CLI_TRY(check_leaders_have_listener(*metadata));
  for (const auto& found : metadata->topics) {
    if (found.error_code != KafkaError::kNone) {
      return problem(refused_by_node(found.error_code, "", topic, "cannot use topic " + topic));
    }
    CLI_TRY(check_partitions_exist(found, partitions));
    has_leaders = false;
    const auto leaders = leaders_of(found, partitions);
    if (!leaders) return problem(leaders.error());
    for (const auto leader : *leaders) CLI_TRY(client.advertised_node(*metadata, leader));
    has_leaders = true;
  }
  return {};
}

}  // namespace

Answer<void> check_topic_is_usable(Context& context, const std::string& topic,
                                   const std::vector<long long>& partitions) {
  CLI_TRY(check_property_names(context.globals().properties));
  if (is_login_of_librdkafka(context.globals().properties)) return {};
  auto client = context.client();
  if (!client) return problem(std::move(client).error());
  const auto patience =
      std::min<std::chrono::milliseconds>(context.globals().timeout, kFailoverMax);
  const auto deadline = std::chrono::steady_clock::now() + patience;
  for (;;) {
    bool has_leaders = false;
    auto looked = look_at_topic(**client, topic, partitions, has_leaders);
    const bool is_late = std::chrono::steady_clock::now() >= deadline;
    if (looked || has_leaders || is_late || context.interrupted()) return looked;
    std::this_thread::sleep_for(kLookAgain);
  }
}

std::optional<std::string> lack_of_replicas(Context& context, const std::string& topic) {
  if (is_login_of_librdkafka(context.globals().properties)) return std::nullopt;
  const auto connected = context.client();
  if (!connected) return std::nullopt;
  Client client = (*connected)->with_timeout(kFailoverMax);
  const auto metadata = client.metadata_of({topic});
  if (!metadata || metadata->topics.empty()) return std::nullopt;
  const auto configs = topic_configs(client, {topic});
  if (!configs || !configs->contains(topic)) return std::nullopt;
  for (const auto& partition : metadata->topics.front().partitions) {
    const int needed = min_isr_in(partition, configs->at(topic).min_insync_replicas);
    if (partition.leader_id == kNoNode || std::ssize(partition.isr_nodes) >= needed) continue;
    return fmt::format("partition {} has {} in-sync replicas, and min.insync.replicas is {}",
                       partition.partition_index.value(), partition.isr_nodes.size(), needed);
  }
  return std::nullopt;
}

}  // namespace millrace::cli
