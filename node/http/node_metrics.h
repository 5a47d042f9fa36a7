#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/shard_config.h"
#include "controller/metadata/image.h"
#include "node/kafka_listener/kafka_listener.h"
#include "node/peer/peer_counters.h"
#include "node/quorum/recent_durations.h"
#include "node/replication/replication_counters.h"
#include "node/tls/certificate_expiry.h"
#include "storage/directory_writer.h"
#include "storage/file_system.h"

namespace millrace::node {

/// What a shard hands out for one scrape.
struct ShardSample {
  broker::ShardCounters counters;
  std::vector<broker::PartitionStats> partitions;
  std::vector<broker::GroupStats> groups;  // where the page shows them
  ConnectionSample connections;
  double cpu_seconds = 0;  // of its loop
};

/// What the controller knows about the cluster.
struct ControllerSample {
  bool is_active = true;
  controller::ImagePtr image = controller::MetadataImage::empty();
  std::vector<NodeId> voters;
  std::uint64_t timed_out_heartbeats = 0;  // brokers that this controller fenced for their silence
  std::uint64_t unclean_elections = 0;     // that an operator asked this controller for
};

/// What a scrape and a description show of the quorum.
struct QuorumSample {
  std::string state;  // "leader", "follower", "observer", "candidate" or "prospective"
  std::int32_t epoch = 0;
  NodeId leader = kNoNode;
  NodeId vote = kNoNode;
  std::int64_t high_watermark = 0;
  std::int64_t log_end = 0;
  std::size_t voters = 0;
  std::size_t observers = 0;                               // known to a leader
  std::uint64_t elections = 0;                             // this node came to lead
  std::uint64_t leaderships = 0;                           // anybody's that this node has learnt of
  std::uint64_t unplanned_elections = 0;                   // see QuorumMeter
  std::uint64_t appended = 0;                              // entries
  std::optional<RecentDurations::Summary> commit_latency;  // of a leader
  std::optional<RecentDurations::Summary> election_latency;
};

/// What a scrape shows of the connections to other nodes.
struct PeerSample {
  PeerCounters counters;
  std::optional<CertificateSample> certificate;  // with TLS
};

/// Bytes that this process has moved to and from disks, as Linux counts them.
struct DiskTraffic {
  std::uint64_t read_bytes = 0;
  std::uint64_t written_bytes = 0;
};

/// What a node has done in a second, over the last minute or so.
struct NodeRates {
  double loop_cpu_seconds = 0;  // the mean of the loops
  double disk_bytes = 0;
  double network_in_bytes = 0;
  double network_out_bytes = 0;
  double metadata_entries = 0;
};

/// Everything that one scrape shows.
struct NodeSample {
  NodeId node_id = kNoNode;
  broker::Now now{};
  bool is_ready = false;
  std::vector<ShardSample> shards;
  ControllerSample controller;
  QuorumSample quorum;
  std::optional<PeerSample> peers;  // without: no listener for other nodes
  std::optional<ReplicationCounters> replication;
  KafkaListener::Stats listener{};
  std::vector<CertificateExpiry> certificates;  // of listeners with TLS
  storage::WriterCounters writer;
  bool is_log_directory_offline = false;
  storage::Space disk{};
  DiskTraffic disk_traffic;
  NodeRates rates;
  std::int64_t disk_bytes_per_second_max = 0;  // millrace.capacity.*; 0: not known
  std::int64_t network_bytes_per_second_max = 0;
  double start_time_seconds = 0;
};

/// The page /metrics: the whole node, and per topic. Names in the style that Strimzi's rules give
/// Kafka's (docs/operations/metrics.md).
std::string render_metrics(const NodeSample& sample);

}  // namespace millrace::node
