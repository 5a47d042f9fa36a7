#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/commands/node_items.h"
#include "cli/commands/topic_configs.h"
#include "cli/commands/topic_items.h"
#include "health/cluster_snapshot.h"

namespace millrace::cli {

/// The brokers, quorum and topics of a snapshot, from Kafka's responses. `quorum` is nothing if the
/// quorum has no leader. Requires: `topics` is sorted by sort_topics().
health::ClusterSnapshot snapshot_of(const std::vector<NodeView>& brokers,
                                    const std::optional<QuorumView>& quorum,
                                    const std::vector<MetadataTopic>& topics,
                                    const std::map<std::string, TopicConfigs>& configs);

/// The metadata of all topics, sorted. Problems: ACLs hide topics, or a leader lacks the listener,
/// so that the state of some partitions would be missing.
Answer<kafka::MetadataResponse> read_all_metadata(Client& client);
/// min.insync.replicas of those topics whose settings the client may read.
Answer<std::map<std::string, TopicConfigs>> read_min_isr_configs(
    Client& client, const std::vector<MetadataTopic>& topics);

/// Requests everything that health::evaluate_health() checks. Adds a sentence to `notes` for each
/// thing that the cluster does not report.
Answer<health::ClusterSnapshot> read_cluster_snapshot(Client& client,
                                                      std::vector<std::string>& notes);

}  // namespace millrace::cli
