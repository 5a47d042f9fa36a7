#include "cli/commands/cluster_snapshot.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "base/ip_address.h"
#include "cli/backup/backup_requests.h"
#include "cli/commands/acl_rules_view.h"
#include "cli/commands/maintenance_turn.h"
#include "cli/commands/node_conditions.h"
#include "cli/commands/offline_logs.h"
#include "cli/commands/scrub_view.h"
#include "health/links.h"
#include "health/node_reports.h"

namespace millrace::cli {

namespace {

health::TopicState topic_state_of(const MetadataTopic& topic,
                                  const std::map<std::string, TopicConfigs>& configs) {
  health::TopicState state{.name = topic.name.value_or(""), .id = topic.topic_id};
  if (const auto found = configs.find(state.name); found != configs.end())
    state.min_insync_replicas = found->second.min_insync_replicas;
  for (const auto& partition : topic.partitions) {
    state.partitions.push_back(
        {.index = partition.partition_index,
         .leader = partition.leader_id,
         .replicas = {partition.replica_nodes.begin(), partition.replica_nodes.end()},
         .isr = {partition.isr_nodes.begin(), partition.isr_nodes.end()},
         .min_isr = min_isr_in(partition, state.min_insync_replicas.value_or(1)),
         .replication_factor = static_cast<int>(partition.replica_nodes.size())});
  }
  return state;
}

/// Returns nothing if the quorum has no leader. A node waits several seconds for one, which may be
/// longer than the timeout. So the request gets its own connection, and the later requests show
/// whether the node itself responds.
Answer<std::optional<QuorumView>> read_quorum(Client& client) {
  CLI_LET(node, client.any_node());
  Client separate = client.through(node->endpoint());
  auto quorum = describe_quorum(separate);
  if (quorum) return std::optional(std::move(*quorum));
  if (quorum.error().code == kNoQuorumLeader || quorum.error().exit == ExitCode::kTimedOut)
    return std::optional<QuorumView>();
  return problem(quorum.error());
}

std::vector<health::NetworkAcl> read_unenforced_acls(Client& client,
                                                     std::vector<std::string>& notes) {
  const auto matches = networks_match(client);
  if (!matches) notes.push_back("ACLs for networks were not checked: " + matches.error().message);
  std::vector<health::NetworkAcl> acls;
  if (!matches || *matches) return acls;
  for (const auto& acl : find_acls(client, {any_acl()}).value_or(std::vector<AclEntry>())) {
    if (parse_ip_network(acl.host)) acls.push_back({acl.host, acl_sentence(acl)});
  }
  return acls;
}

/// A node that the others do not reach may still respond to clients, and so show that it runs.
void add_cut_off_nodes(const Client& client, const std::vector<NodeView>& brokers,
                       health::ClusterSnapshot& cluster) {
  kafka::MetadataResponse silent;
  for (const NodeView& node : brokers) {
    if (node.fenced.value_or(false) && !cluster.conditions.contains(node.id) &&
        health::is_link_broken_to(cluster, node.id))
      silent.brokers.push_back({node.id, node.host, node.port});
  }
  Client quick = client.with_timeout(std::chrono::seconds(1));
  cluster.conditions.merge(read_node_conditions(quick, silent));
}

/// Requests the report of each broker that has one. Returns those brokers, and the unreachable
/// ones.
std::set<NodeId> add_node_reports(Client& client, const kafka::MetadataResponse& metadata,
                                  health::ClusterSnapshot& cluster) {
  std::set<NodeId> done;
  for (const auto& broker : metadata.brokers) {
    const auto node = client.advertised_node(metadata, broker.node_id);
    if (node && !(*node)->has(kafka::ApiKey::kDescribeNodeHealth)) continue;
    done.insert(broker.node_id);
    const auto report = node ? read_node_health(**node, /*with_replicas=*/true)
                             : Answer<health::NodeHealth>(problem(node.error()));
    if (report) {
      health::add_node_report(broker.node_id, *report, cluster);
    } else {
      health::add_unreachable_node(broker.node_id, report.error().message, cluster);
    }
  }
  return done;
}

/// Apache Kafka and nodes of 0.4.0 and older have no report, so their state comes from Metadata and
/// DescribeLogDirs. A node that does not respond is not asked again.
void add_nodes_without_reports(Client& client, kafka::MetadataResponse metadata,
                               const std::set<NodeId>& done, health::ClusterSnapshot& cluster) {
  OfflineLogs logs = find_offline_logs(client, metadata, done);
  std::ranges::move(logs.found, std::back_inserter(cluster.offline_logs));
  for (auto& [node, why] : logs.unreachable)
    health::add_unreachable_node(node, std::move(why), cluster);
  std::erase_if(metadata.brokers, [&](const auto& broker) {
    return done.contains(broker.node_id) || cluster.unreachable.contains(broker.node_id);
  });
  std::map<NodeId, NodeCondition> conditions = read_node_conditions(client, metadata);
  if (conditions.empty()) return;
  std::ranges::move(read_late_transactions(client, metadata, conditions),
                    std::back_inserter(cluster.late_transactions));
  std::erase_if(metadata.brokers,
                [&](const auto& broker) { return !conditions.contains(broker.node_id); });
  std::ranges::copy(ScrubView(client, metadata).damage(),
                    std::back_inserter(cluster.damaged_replicas));
  cluster.conditions.merge(conditions);
}

health::BackupState read_backup_state(Client& client) {
  const auto status = find_backup_status(client);
  if (!status) return {};
  health::BackupState state{status->unprotected_ms, status->interval_ms,
                            topics_without_backup(*status)};
  for (const auto& topic : status->topics) {
    if (topic.is_restoring) state.restoring_topics.push_back(topic.name);
  }
  return state;
}

Answer<health::ClusterSnapshot> read_from_bootstrap_node(Client& client,
                                                         std::vector<std::string>& notes) {
  CLI_LET(quorum, read_quorum(client));
  if (quorum && !quorum->tells_times)
    notes.emplace_back("this cluster does not report when voters last fetched");
  CLI_LET(brokers, registered_brokers(client));
  if (!brokers.tells_fenced)
    notes.emplace_back("this cluster does not report which brokers are fenced");
  CLI_LET(metadata, read_all_metadata(client));
  CLI_LET(configs, read_min_isr_configs(client, metadata.topics));
  auto cluster = snapshot_of(brokers.nodes, quorum, metadata.topics, configs);
  cluster.backups = read_backup_state(client);
  cluster.maintenance = read_maintenance_state(client);
  if (quorum) add_fenced_brokers(brokers.nodes, *quorum, metadata);
  add_nodes_without_reports(client, metadata, add_node_reports(client, metadata, cluster), cluster);
  add_cut_off_nodes(client, brokers.nodes, cluster);
  if (std::ranges::any_of(cluster.conditions,
                          [](const auto& node) { return node.second.has_authorizer; }))
    cluster.unenforced_acls = read_unenforced_acls(client, notes);
  if (configs.size() < metadata.topics.size()) {
    notes.push_back(
        fmt::format("the settings of {} topics may not be read by this user: whether these topics "
                    "can lose a replica is not known",
                    metadata.topics.size() - configs.size()));
  }
  return cluster;
}

/// The quorum may have a leader on the other side of a cut.
std::optional<Client> find_node_with_quorum(Client& client,
                                            const health::ClusterSnapshot& cluster) {
  if (health::broken_links(cluster).empty()) return std::nullopt;
  const auto brokers = registered_brokers(client);
  if (!brokers) return std::nullopt;
  for (const NodeView& node : brokers->nodes) {
    if (!cluster.conditions.contains(node.id)) continue;
    const Endpoint address{node.host, static_cast<std::uint16_t>(node.port)};
    Client quick = client.through(address).with_timeout(std::chrono::seconds(1));
    if (describe_quorum(quick)) return client.through(address);
  }
  return std::nullopt;
}

}  // namespace

health::ClusterSnapshot snapshot_of(const std::vector<NodeView>& brokers,
                                    const std::optional<QuorumView>& quorum,
                                    const std::vector<MetadataTopic>& topics,
                                    const std::map<std::string, TopicConfigs>& configs) {
  health::ClusterSnapshot cluster;
  for (const auto& broker : brokers)
    cluster.brokers.push_back({broker.id, broker.rack.value_or(""), broker.fenced.value_or(false),
                               broker.is_demoted, broker.is_cordoned});
  if (quorum) cluster.quorum = {quorum->leader, quorum->voters, quorum->tells_times};
  for (const auto& topic : topics) cluster.topics.push_back(topic_state_of(topic, configs));
  return cluster;
}

Answer<kafka::MetadataResponse> read_all_metadata(Client& client) {
  CLI_TRY(check_sees_all_topics(client));
  CLI_LET(metadata, client.metadata_of_all());
  CLI_TRY(check_leaders_have_listener(metadata));
  sort_topics(metadata.topics);
  return std::move(metadata);
}

Answer<std::map<std::string, TopicConfigs>> read_min_isr_configs(
    Client& client, const std::vector<MetadataTopic>& topics) {
  if (topics.empty()) return std::map<std::string, TopicConfigs>();
  std::vector<std::string> names;
  names.reserve(topics.size());
  for (const auto& topic : topics) names.push_back(topic.name.value_or(""));
  return topic_configs(client, names, {"min.insync.replicas"});
}

Answer<health::ClusterSnapshot> read_cluster_snapshot(Client& client,
                                                      std::vector<std::string>& notes) {
  CLI_LET(cluster, read_from_bootstrap_node(client, notes));
  if (cluster.quorum.leader != kNoNode) return std::move(cluster);
  auto other = find_node_with_quorum(client, cluster);
  if (!other) return std::move(cluster);
  notes.emplace_back(
      "the bootstrap server does not reach the quorum's leader, so this is another node's view");
  return read_from_bootstrap_node(*other, notes);
}

}  // namespace millrace::cli
