#include "cli/capacity/measured_workload.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <set>

#include "cli/commands/group_choice.h"
#include "cli/commands/record_times.h"
#include "cli/commands/topic_choice.h"
#include "cli/commands/topic_configs.h"
#include "cli/offline/machine.h"
#include "cli/placement/replica_sizes.h"

namespace millrace::cli {
namespace {

/// A younger partition is treated as this old: its first records say little of its rate.
constexpr double kMeasuredSecondsMin = 60;
/// A longer retention counts as unlimited.
constexpr double kRetentionSecondsMax = 10 * 365 * 86'400.0;

/// Returns for each partition with records the share of its content that is written per second.
Answer<std::map<GroupPartition, double>> shares_per_second(
    Client& client, const std::vector<GroupPartition>& partitions,
    std::chrono::milliseconds window) {
  const TimestampMs now = wall_now();
  const TimestampMs since = now - window.count();
  CLI_LET(starts, offsets_at(client, partitions, {OffsetSpec::Kind::kStart}));
  CLI_LET(recent, offsets_at(client, partitions, {OffsetSpec::Kind::kMoment, since.value()}));
  CLI_LET(ends, offsets_at(client, partitions, {OffsetSpec::Kind::kEnd}));
  WantedOffsets young;  // that do not reach back as far as the window
  for (const auto& id : partitions) {
    if (!starts.contains(id) || !recent.contains(id) || !ends.contains(id))
      return problem(no_offsets_of(id));
    if (recent[id] == starts[id]) young[id] = {starts[id]};
  }
  CLI_LET(oldest, times_at(client, young));
  std::map<GroupPartition, double> shares;
  for (const auto& id : partitions) {
    if (recent[id] == kNoOffset || ends[id] <= starts[id]) continue;
    const double seconds =
        static_cast<double>(
            now - (oldest.contains({id, starts[id]}) ? oldest[{id, starts[id]}] : since)) /
        1000;
    shares[id] = static_cast<double>(ends[id] - recent[id]) /
                 static_cast<double>(ends[id] - starts[id]) /
                 std::max(seconds, kMeasuredSecondsMin);
  }
  return shares;
}

Answer<std::map<GroupPartition, int>> groups_by_partition(Context& context, Client& client) {
  const Outcome groups = list_groups(context);
  if (!groups.errors.empty()) return problem(groups.errors.front());
  std::map<GroupPartition, int> counts;
  for (const Json& group : groups.items) {
    const auto name = group["name"].get<std::string>();
    CLI_LET(coordinator, coordinator_of(client, name));
    CLI_LET(offsets, committed_offsets(client, coordinator, name));
    for (const auto& [id, offset] : offsets) ++counts[id];
  }
  return counts;
}

/// The size of a partition once retention deletes as fast as producers write; nothing if unbounded.
std::optional<double> steady_bytes(const TopicConfigs& configs, double bytes_per_second) {
  const double seconds = static_cast<double>(configs.retention_ms) / 1000;
  double bytes = std::numeric_limits<double>::infinity();
  if (seconds >= 0 && seconds <= kRetentionSecondsMax) bytes = bytes_per_second * seconds;
  if (configs.retention_bytes >= 0)
    bytes = std::min({bytes, static_cast<double>(configs.retention_bytes),
                      bytes_per_second * kRetentionSecondsMax});
  return configs.is_deleted && std::isfinite(bytes) ? std::optional(bytes) : std::nullopt;
}

struct Measurements {
  ReplicaSizes sizes;
  std::map<GroupPartition, double> shares;
  std::map<GroupPartition, int> groups;
  std::map<std::string, TopicConfigs> configs;
};

Workload workload_of(const std::vector<MetadataTopic>& topics, Measurements measured,
                     std::vector<std::string>& notes) {
  Workload load{.replication = 1};
  double read = 0;
  for (const auto& topic : topics) {
    const auto name = topic.name.value_or("");
    const TopicConfigs& configs = measured.configs[name];
    if (!steady_bytes(configs, 0))
      notes.push_back("retention does not bound topic " + name +
                      ": it counts with its present size");
    for (const auto& partition : topic.partitions) {
      const GroupPartition id{name, partition.partition_index};
      const auto bytes =
          static_cast<double>(measured.sizes.of(partition.leader_id, name, id.second));
      const double rate = bytes * measured.shares[id];
      load.bytes_per_second += rate;
      load.retained_bytes += std::max(bytes, steady_bytes(configs, rate).value_or(0));
      load.replication =
          std::max(load.replication, static_cast<int>(partition.replica_nodes.size()));
      ++load.partitions;
      read += rate * measured.groups[id];
    }
  }
  if (load.bytes_per_second > 0) load.consumer_groups = read / load.bytes_per_second;
  return load;
}

}  // namespace

Answer<Workload> measure_workload(Context& context, std::chrono::milliseconds window,
                                  std::vector<std::string>& notes) {
  CLI_LET(client, context.client());
  CLI_LET(metadata, named_topics(*client, {}));
  std::erase_if(metadata.topics, [](const auto& topic) { return topic.is_internal; });
  std::vector<std::string> names;
  names.reserve(metadata.topics.size());
  for (const auto& topic : metadata.topics) names.push_back(topic.name.value_or(""));
  CLI_LET(partitions, named_partitions(context.invocation(), metadata.topics));
  CLI_LET(shares, shares_per_second(*client, partitions, window));
  const auto sizes = replica_sizes(*client, metadata);
  notes.insert(notes.end(), sizes.notes.begin(), sizes.notes.end());
  notes.emplace_back(
      "rates are means over --window, or since a partition's oldest record if that is younger; "
      "give --peak");
  CLI_LET(groups, groups_by_partition(context, *client));
  CLI_LET(configs, topic_configs(*client, names));
  return workload_of(metadata.topics, {sizes, shares, groups, configs}, notes);
}

}  // namespace millrace::cli
