#include "cli/records/preflight.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <ostream>
#include <set>
#include <thread>

#include "cli/commands/node_conditions.h"
#include "cli/commands/topic_choice.h"
#include "cli/commands/topic_configs.h"
#include "cli/commands/topic_items.h"
#include "cli/output/table.h"
#include "cli/records/property_names.h"
#include "cli/records/rdkafka.h"

namespace millrace::cli {
namespace {

using kafka::KafkaError;
using kafka::MetadataResponse;

constexpr std::chrono::milliseconds kLookAgain{100};
/// A leader that does not respond for this long, plus these round trips, is looked up again.
constexpr std::chrono::seconds kSilentLeaderTime{2};
constexpr int kRoundTripsToConnect = 10;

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

/// Another leader may replace one that is missing or silent.
enum class Leaders : std::uint8_t { kPresent, kMissing, kSilent };

/// Returns the addresses of the nodes that have responded.
Answer<std::set<std::string>> look_at_topic(Client& client, const std::string& topic,
                                            const std::vector<long long>& partitions,
                                            Leaders& state) {
  using Clock = std::chrono::steady_clock;
  state = Leaders::kPresent;
  CLI_LET(bootstrap, client.any_node());
  std::set<std::string> addresses{bootstrap->endpoint().text()};
  const auto began = Clock::now();
  auto metadata = client.metadata_of({topic});
  const auto connect_time = std::min<Clock::duration>(
      client.timeout(), kSilentLeaderTime + kRoundTripsToConnect * (Clock::now() - began));
  if (!metadata) return problem(std::move(metadata).error());
  if (partitions.empty()) CLI_TRY(check_leaders_have_listener(*metadata));
  for (const auto& found : metadata->topics) {
    if (found.error_code != KafkaError::kNone) {
      return problem(refused_by_node(found.error_code, "", topic, "cannot use topic " + topic));
    }
    CLI_TRY(check_partitions_exist(found, partitions));
    state = Leaders::kMissing;
    const auto leaders = leaders_of(found, partitions);
    if (!leaders) return problem(leaders.error());
    for (const auto leader : *leaders) {
      const Deadline deadline = Clock::now() + connect_time;
      const auto node = client.advertised_node(*metadata, leader, deadline);
      if (!node && Clock::now() >= deadline) state = Leaders::kSilent;
      if (!node) return problem(node.error());
      addresses.insert((*node)->endpoint().text());
    }
    state = Leaders::kPresent;
  }
  return addresses;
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
  const auto began = std::chrono::steady_clock::now();
  for (;; std::this_thread::sleep_for(kLookAgain)) {
    Leaders state = Leaders::kPresent;
    auto looked = look_at_topic(**client, topic, partitions, state);
    if (looked) {
      // librdkafka tries one server at a time, and waits 10 s for a silent one.
      context.set_bootstrap(fmt::format("{}", fmt::join(*looked, ",")));
      return {};
    }
    const bool is_late = std::chrono::steady_clock::now() - began >=
                         (state == Leaders::kSilent ? context.globals().timeout : patience);
    if (state == Leaders::kPresent || is_late || context.interrupted())
      return problem(looked.error());
  }
}

Answer<std::optional<TopicMonitor>> monitor_of(Context& context, const std::string& topic) {
  const auto client = context.client();
  auto monitor = client ? TopicMonitor::create(**client, topic) : problem(client.error());
  if (monitor) return *std::move(monitor);
  if (!is_login_of_librdkafka(context.globals().properties))
    return problem(std::move(monitor).error());
  context.io().err << fmt::format(
      "warning: if topic {} is deleted meanwhile, the command will not notice, because only "
      "librdkafka may have this login: {}\n",
      topic, printable(monitor.error().message));
  return std::nullopt;
}

Answer<std::int32_t> count_partitions(Context& context, const std::string& topic) {
  if (!is_login_of_librdkafka(context.globals().properties)) {
    CLI_LET(client, context.client());
    CLI_LET(metadata, named_topics(*client, {topic}));
    return static_cast<std::int32_t>(metadata.topics.at(0).partitions.size());
  }
  RdTrouble trouble;
  CLI_LET(configuration, rd_configuration(context.globals(), trouble));
  CLI_LET(handle, rd_open(RD_KAFKA_CONSUMER, std::move(configuration)));
  CLI_LET(partitions, rd_partitions(handle.get(), topic, context.globals().timeout));
  return static_cast<std::int32_t>(partitions.size());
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
