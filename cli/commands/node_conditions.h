#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/client/client.h"
#include "cli/commands/node_items.h"
#include "health/cluster_snapshot.h"

namespace millrace::cli {

using health::CertificateCondition;
using health::LateTransaction;
using health::NodeCondition;

/// Requests the node's own report. Requires: the node has DescribeNodeHealth.
Answer<health::NodeHealth> read_node_health(NodeSession& node, bool with_replicas);

/// Requests the condition of every broker in `metadata`. Omits brokers that are unreachable or do
/// not support the request.
std::map<NodeId, NodeCondition> read_node_conditions(Client& client,
                                                     const kafka::MetadataResponse& metadata);

/// Requests the late transactions from the leaders among `nodes`, with DescribeLogDirs.
std::vector<LateTransaction> read_late_transactions(Client& client,
                                                    const kafka::MetadataResponse& metadata,
                                                    const std::map<NodeId, NodeCondition>& nodes);

/// Fails if ACLs hide topics from this client. For commands whose result depends on all topics.
Answer<void> check_sees_all_topics(Client& client);
/// Fails if a leader lacks the listener that the client uses, because its partitions would appear
/// to have no leader.
Answer<void> check_leaders_have_listener(const kafka::MetadataResponse& metadata);

/// Adds the fenced brokers that still fetch from the quorum. Metadata responses omit them, but they
/// are running and can report why they are fenced.
void add_fenced_brokers(const std::vector<NodeView>& nodes, const QuorumView& quorum,
                        kafka::MetadataResponse& metadata);

}  // namespace millrace::cli
