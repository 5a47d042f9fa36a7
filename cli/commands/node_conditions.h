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

/// Asks every broker in `metadata`. One that cannot be asked, or does not tell, is left out.
std::map<NodeId, NodeCondition> ask_conditions(Client& client,
                                               const kafka::MetadataResponse& metadata);

/// Asks the leaders among `nodes`, where the cluster has ever had a transaction.
std::vector<LateTransaction> ask_late_transactions(Client& client,
                                                   const kafka::MetadataResponse& metadata,
                                                   const std::map<NodeId, NodeCondition>& nodes);

/// For commands whose answer is about all topics: a problem where ACLs hide some from this client.
Answer<void> check_sees_all_topics(Client& client);
/// Fails where leaders lack the listener that was asked: their partitions look as if they had none.
Answer<void> check_leaders_have_listener(const kafka::MetadataResponse& metadata);

/// Adds brokers that are fenced and that the quorum hears: clients are not told of them, but they
/// are there to be asked why.
void add_fenced_brokers(const std::vector<NodeView>& nodes, const QuorumView& quorum,
                        kafka::MetadataResponse& metadata);

}  // namespace millrace::cli
