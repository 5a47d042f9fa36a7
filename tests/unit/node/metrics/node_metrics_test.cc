#include "node/metrics/node_metrics.h"

#include <cmath>

#include "controller/metadata/apply.h"
#include "node/metrics/load_meter.h"
#include "node/metrics/partition_metrics.h"
#include "tests/support/catch.h"

namespace millrace::node {
namespace {

NodeSample two_shards() {
  NodeSample sample;
  sample.shards.resize(2);
  sample.shards[0].counters.topics["a"].bytes_in = 5;
  sample.shards[1].counters.topics["a"].bytes_in = 7;
  sample.shards[1].counters.topics["b"].bytes_in = 1;
  sample.shards[0].counters.requests["Produce"] = {2, 1};
  sample.shards[0].connections.times[0].total.add(std::chrono::microseconds(1500), {});
  sample.shards[1].counters.requests["Produce"] = {3, 0};
  sample.shards[1].connections.times[0].total.add(std::chrono::microseconds(500), {});
  sample.shards[0].counters.authentications["PLAIN"] = {4, 1};
  sample.shards[1].counters.authentications["PLAIN"] = {1, 0};
  broker::PartitionStats partition;
  partition.topic = "a";
  partition.id.partition = PartitionIndex(4);
  partition.log_end = Offset(12);
  partition.is_leader = true;
  partition.replica_count = 3;
  partition.isr_count = 2;
  partition.min_insync_replicas = 2;
  sample.shards[1].partitions.push_back(partition);
  return sample;
}

/// Node 1 of three in three racks, with a topic "t" of one partition that it leads.
NodeSample cluster_with(int replicas, int in_sync, int min_isr) {
  NodeSample sample;
  sample.node_id = sample.quorum.leader = NodeId(1);
  controller::MetadataTransaction records;
  controller::Partition state{.leader = NodeId(1), .min_isr = min_isr};
  for (int n = 1; n <= 3; ++n) {
    records.emplace_back(controller::BrokerRecord{NodeId(n), std::to_string(n)});
    records.emplace_back(controller::BrokerFenceRecord{NodeId(n), false});
    sample.controller.voters.emplace_back(n);
    if (n <= replicas) state.replicas.push_back(NodeId(n));
    if (n <= in_sync) state.isr.push_back(NodeId(n));
  }
  state.directories.resize(state.replicas.size());
  const TopicId id(Uuid({7, 1}));
  records.emplace_back(controller::TopicRecord{id, "t"});
  records.emplace_back(controller::PartitionRecord{{id, PartitionIndex(0)}, state});
  sample.controller.image = controller::apply_records(*sample.controller.image, records).value();
  return sample;
}

bool has_line(const std::string& text, const std::string& line) {
  INFO(text);
  return ("\n" + text).find("\n" + line + "\n") != std::string::npos;
}

}  // namespace

TEST_CASE("counters are summed over shards, per topic and in all") {
  const auto page = render_metrics(two_shards());
  REQUIRE(has_line(page, "kafka_server_brokertopicmetrics_bytesin_total{topic=\"a\"} 12"));
  REQUIRE(has_line(page, "kafka_server_brokertopicmetrics_bytesin_total{topic=\"b\"} 1"));
  REQUIRE(has_line(page, "kafka_server_brokertopicmetrics_bytesin_total 13"));
  REQUIRE(has_line(page, "kafka_network_requestmetrics_requests_total{request=\"Produce\"} 5"));
  REQUIRE(has_line(page, "kafka_network_requestmetrics_totaltimems_sum{request=\"Produce\"} 2"));
  REQUIRE(has_line(page, "kafka_network_requestmetrics_totaltimems_count{request=\"Produce\"} 2"));
  REQUIRE(has_line(page, "millrace_logins_total{mechanism=\"PLAIN\"} 5"));
  REQUIRE(has_line(page, "millrace_refused_logins_total{mechanism=\"PLAIN\"} 1"));
}

TEST_CASE("each listener with TLS reports when its certificate expires") {
  auto sample = two_shards();
  REQUIRE(render_metrics(sample).find("millrace_tls_certificate") == std::string::npos);
  sample.certificates = {{"IN", TimestampMs(2'000'500)}, {"OUT", TimestampMs(7'000)}};
  const auto page = render_metrics(sample);
  REQUIRE(has_line(page, "millrace_tls_certificate_expiry_seconds{listener=\"IN\"} 2000.5"));
  REQUIRE(has_line(page, "millrace_tls_certificate_expiry_seconds{listener=\"OUT\"} 7"));
}

TEST_CASE("replicas are judged against the partition's state") {
  const auto page = render_metrics(two_shards());
  REQUIRE(has_line(page, "kafka_server_replicamanager_partitioncount 1"));
  REQUIRE(has_line(page, "kafka_server_replicamanager_underreplicatedpartitions 1"));
  REQUIRE(has_line(page, "kafka_server_replicamanager_underminisrpartitioncount 0"));
  REQUIRE(has_line(page, "kafka_server_replicamanager_atminisrpartitioncount 1"));
  const auto partitions = render_partition_metrics(two_shards());
  REQUIRE(has_line(partitions, "kafka_log_log_logendoffset{topic=\"a\",partition=\"4\"} 12"));
  REQUIRE(has_line(partitions, "kafka_cluster_partition_atminisr{topic=\"a\",partition=\"4\"} 1"));
}

TEST_CASE("the controller and the quorum are on the page, other nodes where they can be") {
  auto sample = two_shards();
  sample.controller.is_active = false;
  sample.controller.timed_out_heartbeats = 2;
  sample.quorum.state = "follower";
  const auto alone = render_metrics(sample);
  REQUIRE(has_line(alone, "kafka_controller_kafkacontroller_activecontrollercount 0"));
  REQUIRE(has_line(alone, "kafka_controller_kafkacontroller_timedoutbrokerheartbeatcount 2"));
  REQUIRE(has_line(alone, "kafka_server_raftmetrics_current_state{current_state=\"follower\"} 1"));
  REQUIRE(alone.find("raftchannelmetrics") == std::string::npos);
  sample.peers = PeerSample();
  REQUIRE(has_line(render_metrics(sample), "millrace_peer_refused_total 0"));
}

TEST_CASE("a follower adds nothing to sums over partitions") {
  auto sample = two_shards();
  sample.shards[1].partitions[0].is_leader = false;
  const auto page = render_partition_metrics(sample);
  REQUIRE(has_line(page, R"(kafka_cluster_partition_replicascount{topic="a",partition="4"} 0)"));
  REQUIRE(has_line(page, R"(kafka_cluster_partition_atminisr{topic="a",partition="4"} 0)"));
  REQUIRE(page.find("kafka_topic_partition_") == std::string::npos);
}

TEST_CASE("zone safety needs a quorum, and only names topics with one replica") {
  auto sample = cluster_with(1, 1, 1);
  REQUIRE(has_line(render_metrics(sample), R"(millrace_az_loss_safe{az="1"} 1)"));
  REQUIRE(
      has_line(render_metrics(sample),
               R"(millrace_topic_az_loss_unsafe_partitions{topic="t",reason="one_replica"} 1)"));
  sample.quorum.leader = kNoNode;
  REQUIRE(has_line(render_metrics(sample), R"(millrace_az_loss_safe{az="1"} 0)"));
  const auto degraded = render_metrics(cluster_with(3, 2, 2));
  REQUIRE(has_line(degraded, R"(millrace_az_loss_safe{az="2"} 0)"));
  REQUIRE(has_line(degraded, R"(millrace_az_loss_safe{az="3"} 1)"));
}

TEST_CASE("a topic without a spare replica has an ISR margin only below 0") {
  const std::string margin = R"(millrace_topic_isr_margin{topic="t"} )";
  REQUIRE(has_line(render_metrics(cluster_with(3, 3, 2)), margin + "1"));
  REQUIRE(has_line(render_metrics(cluster_with(3, 2, 2)), margin + "0"));
  REQUIRE(render_metrics(cluster_with(2, 2, 2)).find(margin) == std::string::npos);
  REQUIRE(has_line(render_metrics(cluster_with(2, 1, 2)), margin + "-1"));
}

TEST_CASE("the disk forecast lets each log grow until its retention stops it") {
  NodeSample sample;
  auto& logs = sample.shards.emplace_back().partitions;
  logs.emplace_back().retention = {.bytes_per_second = 10, .steady_bytes = 100};
  logs.emplace_back().retention = {.bytes_per_second = 2, .steady_bytes = 1000};
  for (const auto& [bytes, seconds] : {std::pair(60U, "5"), {300U, "100"}, {1101U, "+Inf"}}) {
    sample.disk.free_bytes = bytes;
    REQUIRE(has_line(render_metrics(sample),
                     std::string("millrace_disk_time_to_full_seconds ") + seconds));
  }
}

TEST_CASE("load is measured from the start on, against the limits that are set") {
  auto sample = two_shards();
  sample.now.mono += std::chrono::seconds(2);
  sample.shards[0].cpu_seconds = 1;
  sample.writer.bytes_written = 128;
  sample.disk_bytes_per_second_max = 128;
  sample.rates = LoadMeter(MonotonicTime()).observe(sample);
  REQUIRE(std::abs(sample.rates.network_in_bytes - 6.5) < 1e-9);
  const auto page = render_metrics(sample);
  REQUIRE(has_line(page, "kafka_network_socketserver_networkprocessoravgidle_percent 0.75"));
  REQUIRE(has_line(page, R"(millrace_capacity_used_ratio{resource="disk"} 0.5)"));
  REQUIRE(page.find("network_in") == std::string::npos);
}

}  // namespace millrace::node
