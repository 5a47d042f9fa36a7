#include "cli/commands/group_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>

#include "proto/kafka/messages/list_groups.h"

namespace millrace::cli {

namespace {

constexpr const char* kOffsetsTopic = "__consumer_offsets";

/// Returns 0 if the user may not describe that topic. Since 0.5.0 the nodes report the count too.
std::int32_t count_missing_coordinators(const kafka::MetadataResponse& cluster) {
  for (const auto& topic : cluster.topics) {
    if (topic.name != kOffsetsTopic) continue;
    return static_cast<std::int32_t>(std::ranges::count(
        topic.partitions, kNoNode, [](const auto& each) { return each.leader_id; }));
  }
  return 0;
}

/// No node lists the groups of a partition of __consumer_offsets that has no leader.
Problem incomplete_list(std::int32_t leaderless_partitions) {
  return {ExitCode::kFailed, "LEADER_NOT_AVAILABLE", kOffsetsTopic,
          fmt::format("cannot list all groups: {} has no leader for {} of its partitions",
                      kOffsetsTopic, leaderless_partitions),
          "millrace cluster health says why"};
}

Outcome request_groups(Client& client) {
  // Naming the topic would add a denial to the audit log if the user may not describe it.
  auto cluster = client.metadata_of_all();
  if (!cluster) return Outcome::failed(cluster.error());
  Outcome outcome;
  std::int32_t leaderless = count_missing_coordinators(*cluster);
  for (const auto& broker : cluster->brokers) {
    const auto name = to_string(broker.node_id);
    auto node = client.advertised_node(*cluster, broker.node_id);
    auto response = node ? (*node)->ask<kafka::ListGroupsResponse>(
                               [](std::int16_t) { return kafka::ListGroupsRequest(); })
                         : problem(std::move(node).error());
    if (!response) {
      outcome.errors.push_back(std::move(response).error());
      continue;
    }
    if (response->error_code != kafka::KafkaError::kNone) {
      outcome.errors.push_back(refused_by_node(response->error_code, "", name,
                                               "cannot list all groups of node " + name));
    }
    leaderless = std::max(leaderless, response->leaderless_partitions);
    for (const auto& group : response->groups) {
      outcome.items.push_back({{"name", group.group_id},
                               {"state", group.group_state},
                               {"protocol_type", group.protocol_type},
                               {"coordinator_id", broker.node_id.value()},
                               {"type", group.group_type.empty() ? "classic" : group.group_type}});
    }
  }
  if (leaderless > 0) outcome.errors.insert(outcome.errors.begin(), incomplete_list(leaderless));
  std::sort(outcome.items.begin(), outcome.items.end(),
            [](const Json& a, const Json& b) { return a["name"] < b["name"]; });
  return outcome;
}

}  // namespace

Outcome list_groups(Context& context) {
  const auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  Outcome outcome;
  std::ignore = (*client)->retry_during_failover([&] {
    outcome = request_groups(**client);
    return outcome.errors.empty() ? Answer<void>() : problem(outcome.errors.front());
  });
  return outcome;
}

Option all_groups_option() {
  return {.names = "--all", .text = "every group, instead of GROUP", .kind = ValueKind::kFlag};
}

Outcome answer_for_groups(Context& context, Outcome (*answer)(Context&)) {
  const bool takes_all = context.invocation().has("--all");
  if (takes_all != context.invocation().arguments().empty()) {
    return Outcome::failed(usage_problem(
        "GROUP", takes_all ? "GROUP and --all exclude each other" : "GROUP is missing",
        "name groups, or give --all"));
  }
  if (!takes_all) return answer(context);
  Outcome listed = list_groups(context);
  if (listed.items.empty()) return listed;
  std::set<std::string> names;
  for (const Json& item : listed.items) names.insert(item["name"].get<std::string>());
  context.set_arguments({names.begin(), names.end()});
  Outcome outcome = answer(context);
  outcome.errors.insert(outcome.errors.end(), listed.errors.begin(), listed.errors.end());
  return outcome;
}

}  // namespace millrace::cli
