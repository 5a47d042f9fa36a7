#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "health/cluster_snapshot.h"

/// The individual checks of cluster health; health/report.h runs all of them.
namespace millrace::health {

struct HealthReason {
  std::string kind;            // see the functions below
  std::string subject;         // "node 3", "topic orders", "quorum"
  std::string message;         // what is wrong and what to do
  std::size_t partitions = 0;  // of a topic; else 0
  /// Where it comes from: the node that it is about, or those whose replicas a topic lacks.
  std::set<NodeId> nodes = {};

  friend bool operator==(const HealthReason&, const HealthReason&) = default;
};
using HealthReasons = std::vector<HealthReason>;

/// no_quorum_leader.
HealthReason no_quorum_leader();
/// voter_missing: a voter was not heard of for kVoterSilentMs, or never.
HealthReasons missing_voters(const QuorumState& quorum);
/// few_voters: fewer than three nodes vote although there are more, so that none may be lost. Not
/// of controllers that are no brokers: there others cannot vote.
HealthReasons few_voters(const QuorumState& quorum, const std::vector<BrokerState>& nodes);
/// rack_decides: a rack holds a majority of the voters although the brokers' racks are enough to
/// spread them better (as the controller decides it: controller/placement/voter_racks.h).
HealthReasons deciding_rack(const QuorumState& quorum, const std::vector<BrokerState>& nodes);
/// broker_fenced: a registered broker leads nothing.
HealthReasons fenced_brokers(const std::vector<BrokerState>& nodes);
/// no_leader: partitions that nobody leads, one reason a topic.
HealthReasons leaderless_topics(const std::vector<TopicState>& topics);
/// log_offline: partitions whose leader cannot use their log, one reason a topic and leader.
HealthReasons offline_topics(const std::vector<OfflineLog>& logs);
/// node_unreachable: nodes that lead partitions, by the cluster's account, and do not answer from
/// here. The cluster may not have noticed yet, or clients cannot reach them either.
HealthReasons unreachable_nodes(const std::map<NodeId, std::string>& why);
/// disk_full: nodes that refuse records until there is space.
HealthReasons full_disks(const std::map<NodeId, NodeCondition>& nodes);
/// disk_slow: nodes that have stepped aside because of their disk.
HealthReasons slow_disks(const std::map<NodeId, NodeCondition>& nodes);
/// damaged, and damaged_waiting where the repair cannot begin: one reason a replica.
HealthReasons damaged_replicas(const std::vector<ReplicaDamage>& damage);
/// certificate: nodes that cannot start again, or not even connect, with the certificate that they
/// have.
HealthReasons bad_certificates(const std::map<NodeId, NodeCondition>& nodes);
/// certificate: nodes whose certificate expires soon. The cluster is healthy until then.
HealthReasons expiring_certificates(const std::map<NodeId, NodeCondition>& nodes);
/// no_authorizer: nodes where everybody may do everything, while others have an authorizer.
HealthReasons missing_authorizers(const std::map<NodeId, NodeCondition>& nodes);
/// acl_network: ACLs whose host is a network, in a cluster where networks do not match yet.
HealthReasons unenforced_networks(const std::vector<NetworkAcl>& acls);
/// late_transaction: one reason a partition.
HealthReasons late_transactions(const std::vector<LateTransaction>& late);
/// writes_refused: partitions that refuse acks=all because replicas are out of sync, one reason a
/// topic.
HealthReasons topics_refusing_writes(const std::vector<TopicState>& topics);
/// no_margin: topics with more replicas than min.insync.replicas, of whose partitions some have no
/// replica in sync to lose. Partitions that refuse writes and topics without known settings are
/// left out.
HealthReasons topics_without_margin(const std::vector<TopicState>& topics);
/// under_replicated: partitions with a replica out of sync that could lose another one.
HealthReasons under_replicated_topics(const std::vector<TopicState>& topics);

}  // namespace millrace::health
