#include "node/metrics/connection_metrics.h"

#include <array>

#include "broker/dispatch/api_table.h"

namespace millrace::node {
namespace {

struct Phase {
  const char* name;
  DurationHistogram RequestPhases::* durations;
  const char* help;
};
constexpr std::array<Phase, 6> kPhases{{
    {"requestqueuetimems", &RequestPhases::request_queue,
     "Milliseconds behind earlier requests of the connection."},
    {"localtimems", &RequestPhases::local, "Milliseconds in the handler."},
    {"remotetimems", &RequestPhases::remote,
     "Milliseconds of waiting for disks, replicas or records."},
    {"responsequeuetimems", &RequestPhases::response_queue,
     "Milliseconds behind earlier responses."},
    {"responsesendtimems", &RequestPhases::response_send, "Milliseconds to send the response."},
    {"totaltimems", &RequestPhases::total, "Milliseconds from request to response."},
}};

std::map<std::string, RequestPhases> times_by_request(const NodeSample& sample) {
  std::map<std::string, RequestPhases> all;
  for (const auto& shard : sample.shards) {
    for (const auto& [key, phases] : shard.connections.times) {
      RequestPhases& sum = all[std::string(broker::find_api(key)->info().name)];
      for (const Phase& phase : kPhases) (sum.*phase.durations).merge(phases.*phase.durations);
    }
  }
  // Only consumers fetch. The wait for a follower's ack is reported in place of a follower's fetch.
  if (const auto fetch = all.find("Fetch"); fetch != all.end())
    all["FetchConsumer"] = fetch->second;
  if (sample.replication) {
    RequestPhases& followers = all["FetchFollower"];
    followers.total = followers.remote = sample.replication->ack_times;
  }
  return all;
}

std::map<std::string, std::size_t> connections_by_listener(const NodeSample& sample) {
  std::map<std::string, std::size_t> all;
  if (const auto* const self = sample.controller.image->broker(sample.node_id)) {
    for (const auto& endpoint : self->endpoints) all[endpoint.listener] = 0;
  }
  for (const auto& shard : sample.shards) {
    for (const auto& [listener, count] : shard.connections.by_listener) all[listener] += count;
  }
  return all;
}

}  // namespace

void add_connection_metrics(MetricsText& text, const NodeSample& sample) {
  for (const auto& [request, phases] : times_by_request(sample)) {
    for (const Phase& phase : kPhases) {
      const DurationHistogram& durations = phases.*phase.durations;
      if (durations.count() == 0) continue;
      text.summary(std::string("kafka_network_requestmetrics_") + phase.name, phase.help, durations,
                   sample.now.mono, {{"request", request}});
    }
  }
  for (const auto& [listener, count] : connections_by_listener(sample)) {
    text.gauge("kafka_server_socket_server_metrics_connection_count", "Open client connections.",
               number(count), {{"listener", listener}});
  }
}

}  // namespace millrace::node
