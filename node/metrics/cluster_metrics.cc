#include "node/metrics/cluster_metrics.h"

#include <fmt/format.h>

#include <algorithm>

#include "controller/metadata/reassignment.h"
#include "health/image_snapshot.h"
#include "health/replication_state.h"
#include "health/zone_safety.h"

namespace millrace::node {
namespace {

std::string of_controller(const char* name) {
  return std::string("kafka_controller_kafkacontroller_") + name;
}

void add_controller(MetricsText& text, const ControllerSample& controller) {
  text.gauge(of_controller("activecontrollercount"), "1 on the active controller.",
             number(controller.is_active));
  text.counter(
      of_controller("timedoutbrokerheartbeatcount"),
      "Brokers that this node fenced for missed heartbeats while it was the active controller.",
      number(controller.timed_out_heartbeats));
  text.counter("kafka_controller_controllerstats_uncleanleaderelections_total",
               "Unclean leader elections that an operator requested from this controller.",
               number(controller.unclean_elections));
  const double applied = number(controller.image->end_offset()) - 1;
  text.gauge(of_controller("lastappliedrecordoffset"), "Metadata offset of the image.", applied);
  text.gauge("kafka_server_brokermetadatametrics_last_applied_record_offset",
             "Metadata offset that this broker has.", applied);
}

void add_links(MetricsText& text, const ControllerSample& controller) {
  const auto count = [&](auto predicate) {
    return number(std::ranges::count_if(controller.links, predicate));
  };
  text.gauge("millrace_peer_links_broken", "Registered nodes that do not respond to this node.",
             count(&NodeLink::is_broken));
  text.gauge("millrace_peer_links_slow", "Nodes to which a round trip takes 200 ms or more.",
             count([](const NodeLink& link) { return link.slow_round_trip_ms > 0; }));
  text.gauge("millrace_metadata_differing_nodes",
             "Nodes with another history than this node, or other metadata at the same offset.",
             count(&NodeLink::has_other_metadata));
  text.gauge("millrace_lease_expired",
             "1 while this node leads only the partitions whose other replicas confirm it.",
             number(controller.is_lease_expired));
}

void add_brokers(MetricsText& text, const NodeSample& sample) {
  const auto& brokers = sample.controller.image->brokers();
  const auto fenced = std::count_if(brokers.begin(), brokers.end(),
                                    [](const auto& each) { return each.second.fenced; });
  text.gauge(of_controller("activebrokercount"), "Registered brokers that are not fenced.",
             number(std::ssize(brokers) - fenced));
  text.gauge(of_controller("fencedbrokercount"), "Registered brokers that are fenced.",
             number(fenced));
  text.gauge("kafka_brokers", "Registered brokers.", number(brokers.size()));
  const double unready_state = sample.shards.empty() ? 1 : 2;
  text.gauge("kafka_server_kafkaserver_brokerstate",
             "1 starting, 2 started and not ready, 3 ready.", sample.is_ready ? 3 : unready_state);
  const auto* const self = sample.controller.image->broker(sample.node_id);
  if (self == nullptr || self->endpoints.empty()) return;
  const auto& endpoint = self->endpoints.front();
  text.gauge("kafka_broker_info",
             "Always 1; the labels show how this node is advertised to clients.", 1,
             {{"id", to_string(self->id)},
              {"address", fmt::format("{}:{}", endpoint.host, endpoint.port)},
              {"rack", self->rack}});
}

void add_maintenance(MetricsText& text, const NodeSample& sample) {
  const auto& turn = sample.controller.image->subject<controller::MaintenanceImage>().turn;
  if (!turn) return;
  text.gauge("millrace_maintenance_turn_seconds",
             "How long the holder has had the turn for maintenance; absent while none holds it.",
             number(std::max<std::int64_t>(0, sample.now.wall - turn->since)) / 1000,
             {{"holder", to_string(turn->node)}});
}

void add_partition_counts(MetricsText& text, const ControllerSample& controller,
                          const health::OfflinePartitions& offline) {
  std::size_t moving = 0;
  std::size_t not_preferred = 0;
  for (const auto* topic : controller.image->topics()) {
    for (const auto& state : topic->partitions) {
      moving += controller::is_reassigning(state) ? 1 : 0;
      not_preferred += state.leader != state.replicas.front() ? 1 : 0;
    }
    if (!controller.is_active) continue;
    text.gauge("kafka_topic_partitions", "Partitions of the topic.",
               number(topic->partitions.size()), {{"topic", topic->name}});
  }
  text.gauge(of_controller("globaltopiccount"), "Topics.", number(controller.image->topic_count()));
  text.gauge(of_controller("globalpartitioncount"), "Partitions.",
             number(controller.image->partition_count()));
  text.gauge(of_controller("offlinepartitionscount"), "Partitions without a leader.",
             number(offline.all));
  text.gauge("millrace_replicated_partitions_offline",
             "Partitions with several replicas and no leader.", number(offline.replicated));
  text.gauge("millrace_partitions_moving", "Partitions that are being reassigned.", number(moving));
  text.gauge(of_controller("preferredreplicaimbalancecount"),
             "Partitions that their preferred replica does not lead.",
             controller.is_active ? number(not_preferred) : 0);
}

void add_isr_margin(MetricsText& text, const health::TopicState& topic, NodeId self) {
  const auto margin = health::isr_margin(topic, self);
  if (!margin) return;
  text.gauge("millrace_topic_isr_margin",
             "Fewest in-sync replicas above min.insync.replicas among the partitions led here.",
             number(*margin), {{"topic", topic.name}});
}

void add_zone_safety(MetricsText& text, const health::ZoneSafety& safety,
                     bool is_active_controller) {
  for (const auto& [topic, unsafe] : safety.topics) {
    for (const auto& [reason, count] : {std::pair("one_replica", unsafe.one_replica),
                                        std::pair("too_few_in_sync", unsafe.too_few_in_sync)}) {
      if (!is_active_controller || count == 0) continue;
      text.gauge("millrace_topic_az_loss_unsafe_partitions",
                 "Partitions that would take no writes without one of the racks.", number(count),
                 {{"topic", topic}, {"reason", reason}});
    }
  }
  for (const auto& rack : safety.racks) {
    text.gauge("millrace_az_loss_safe",
               "1 where every replicated partition would take writes and the quorum keep its "
               "majority without this rack.",
               number(rack.can_be_lost), {{"az", rack.rack}});
  }
}

}  // namespace

void add_cluster_metrics(MetricsText& text, const NodeSample& sample) {
  const auto cluster = health::snapshot_of_image(*sample.controller.image, sample.controller.voters,
                                                 sample.quorum.leader);
  add_controller(text, sample.controller);
  add_brokers(text, sample);
  add_links(text, sample.controller);
  add_maintenance(text, sample);
  add_partition_counts(text, sample.controller, health::count_offline_partitions(cluster));
  for (const auto& topic : cluster.topics) add_isr_margin(text, topic, sample.node_id);
  add_zone_safety(text, health::zone_safety(cluster, health::SingleReplicas::kIgnore),
                  sample.controller.is_active);
}

}  // namespace millrace::node
