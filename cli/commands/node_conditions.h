#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/client/client.h"
#include "cli/commands/node_items.h"

namespace millrace::cli {

/// Of the worst of a node's certificates, as certificate_state of DescribeLogDirs
/// has it. Each is worse than the one before.
enum class CertificateCondition : std::int8_t {
  kGood = 0,
  kExpiresSoon = 1,
  kFilesBad = 2,  // the node could not start again
  kExpired = 3,   // nor could it make a new connection
};

/// What a node says of itself.
struct NodeCondition {
  bool is_disk_full = false;  // it refuses records until there is space
  CertificateCondition certificate = CertificateCondition::kGood;
  std::string certificate_problem;  // what is wrong and what to do
  bool has_authorizer = false;      // ACLs decide there; otherwise everybody may do everything
  std::string slow_disk{};          // why it counts as slow; empty: it does not

  friend bool operator==(const NodeCondition&, const NodeCondition&) = default;
};

/// Asks every broker in `metadata`. One that cannot be asked, or does not tell, is left out.
std::map<NodeId, NodeCondition> ask_conditions(Client& client,
                                               const kafka::MetadataResponse& metadata);

/// A transaction that is open in a partition for longer than any may be.
struct LateTransaction {
  std::string topic;
  PartitionIndex partition;
  ProducerId producer;
  Offset first_offset;
};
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
