#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "health/cluster_snapshot.h"

/// The individual checks of cluster health; health/report.h runs all of them.
namespace millrace::health {

struct HealthReason {
  std::string kind;            // the name that begins each function's comment below
  std::string subject;         // "node 3", "topic orders", "quorum"
  std::string message;         // what is wrong and what to do
  std::size_t partitions = 0;  // affected partitions if the subject is a topic; else 0
  /// The node that the reason is about, or the nodes whose replicas of the topic are out of sync.
  std::set<NodeId> nodes = {};
  /// Replaces the advice to start the node when reasons are merged.
  std::string advice = {};

  friend bool operator==(const HealthReason&, const HealthReason&) = default;
};
using HealthReasons = std::vector<HealthReason>;

/// no_quorum_leader: the metadata quorum has no leader.
HealthReason no_quorum_leader();
/// voter_missing: a voter has not responded for kVoterSilentMs, or has never responded to the
/// current quorum leader.
HealthReasons missing_voters(const QuorumState& quorum);
/// few_voters: the quorum has fewer than three voters although the cluster has at least three
/// nodes, so the quorum cannot survive the loss of a voter. Not reported if a voter is a dedicated
/// controller. Only an Apache Kafka cluster has dedicated controllers, and its brokers cannot vote.
HealthReasons few_voters(const QuorumState& quorum, const std::vector<BrokerState>& nodes);
/// rack_decides: a rack holds a majority of the voters although the brokers span enough racks to
/// avoid that. Uses the controller's criterion in controller/placement/voter_racks.h.
HealthReasons rack_with_voter_majority(const QuorumState& quorum,
                                       const std::vector<BrokerState>& nodes);
/// broker_fenced: a registered broker is fenced, and leads no partitions.
HealthReasons fenced_brokers(const std::vector<BrokerState>& nodes);
/// demoted, cordoned: an operator keeps leaderships or new replicas away from a node.
HealthReasons restricted_brokers(const std::vector<BrokerState>& nodes);

/// no_leader: partitions without a leader, one reason per topic.
HealthReasons leaderless_topics(const std::vector<TopicState>& topics);
/// log_offline: partitions whose leader cannot use their log, one reason per topic and leader.
HealthReasons offline_topics(const std::vector<OfflineLog>& logs);
/// node_unreachable: nodes that lead partitions according to the metadata, but did not respond to
/// the `millrace` command. `why` maps each such node to the error of the request. Either the node
/// is down and the controller has not fenced it yet, or it is up but clients cannot reach it.
HealthReasons unreachable_nodes(const std::map<NodeId, std::string>& why);
/// disk_full: nodes that refuse records until there is space.
HealthReasons full_disks(const std::map<NodeId, NodeCondition>& nodes);
/// disk_slow: nodes that are demoted because their disk is slow or hung.
HealthReasons slow_disks(const std::map<NodeId, NodeCondition>& nodes);
/// throttled: leaders that send to a replica outside the ISR at a limited rate.
HealthReasons throttling_leaders(const std::map<NodeId, NodeCondition>& nodes);
/// damaged: a replica has corrupt records. The kind is damaged_waiting if the repair cannot begin
/// yet. One reason per replica.
HealthReasons damaged_replicas(const std::vector<ReplicaDamage>& damage);
/// certificate: nodes whose current certificate would prevent a restart, or already prevents new
/// connections.
HealthReasons bad_certificates(const std::map<NodeId, NodeCondition>& nodes);
/// certificate: nodes whose certificate expires soon. The cluster is healthy until then.
HealthReasons expiring_certificates(const std::map<NodeId, NodeCondition>& nodes);
/// no_authorizer: nodes that allow every request, while others have an authorizer.
HealthReasons missing_authorizers(const std::map<NodeId, NodeCondition>& nodes);
/// acl_network: ACLs whose host is a network, while millrace.version is too low to enforce such
/// ACLs.
HealthReasons unenforced_networks(const std::vector<NetworkAcl>& acls);
/// late_transaction: a transaction is open for longer than transaction.max.timeout.ms, one reason
/// per partition.
HealthReasons late_transactions(const std::vector<LateTransaction>& late);
/// writes_refused: partitions that refuse acks=all because replicas are out of sync, one reason per
/// topic.
HealthReasons topics_refusing_writes(const std::vector<TopicState>& topics);
/// no_margin: topics with more replicas than min.insync.replicas, where the ISR of some partitions
/// has exactly min.insync.replicas members. Partitions that refuse writes and topics without known
/// settings are left out.
HealthReasons topics_without_margin(const std::vector<TopicState>& topics);
/// under_replicated: partitions that have an out-of-sync replica, but whose ISR is still larger
/// than min.insync.replicas. One reason per topic.
HealthReasons under_replicated_topics(const std::vector<TopicState>& topics);

}  // namespace millrace::health
