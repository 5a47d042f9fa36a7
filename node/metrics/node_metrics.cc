#include "node/metrics/node_metrics.h"

#include <map>

#include "node/metrics/capacity_metrics.h"
#include "node/metrics/client_metrics.h"
#include "node/metrics/cluster_metrics.h"
#include "node/metrics/connection_metrics.h"
#include "node/metrics/memory_metrics.h"
#include "node/metrics/metrics_text.h"
#include "node/metrics/mirror_metrics.h"
#include "node/metrics/partition_metrics.h"
#include "node/metrics/quorum_metrics.h"
#include "node/metrics/replication_metrics.h"
#include "node/metrics/tier_metrics.h"

namespace millrace::node {
namespace {

/// Sums one map of counters, such as the counters by topic, over all shards. `member` selects the
/// map, and `add(sum, counters)` adds one shard's entry to the total for its key.
template <class Counters, class Add>
std::map<std::string, Counters> sum_over_shards(
    const NodeSample& sample, std::map<std::string, Counters> broker::ShardCounters::* member,
    Add add) {
  std::map<std::string, Counters> sums;
  for (const auto& shard : sample.shards) {
    for (const auto& [key, counters] : shard.counters.*member) add(sums[key], counters);
  }
  return sums;
}

/// A topic gets its samples with its first conditional batch, so that other topics have none.
void add_conditional_batches(MetricsText& text,
                             const std::map<std::string, broker::TopicCounters>& topics) {
  for (const auto& [topic, counters] : topics) {
    if (topic.empty() ||
        counters.conditions_met + counters.condition_conflicts + counters.conditions_too_old == 0)
      continue;
    for (const auto& [result, count] : {std::pair("stored", counters.conditions_met),
                                        std::pair("conflict", counters.condition_conflicts),
                                        std::pair("too_old", counters.conditions_too_old)}) {
      text.counter("millrace_conditional_batches_total",
                   "Produced batches with conditions: stored, conflict or too_old.", number(count),
                   {{"topic", topic}, {"result", result}});
    }
  }
}

void add_topics(MetricsText& text, const NodeSample& sample) {
  using broker::TopicCounters;
  struct Column {
    const char* name;
    std::uint64_t TopicCounters::* value;
    const char* help;
  };
  static constexpr Column kColumns[] = {
      {"messagesin", &TopicCounters::messages_in, "Records appended."},
      {"bytesin", &TopicCounters::bytes_in, "Record bytes appended."},
      {"bytesout", &TopicCounters::bytes_out, "Record bytes sent to consumers."},
      {"bytesrejected", &TopicCounters::bytes_rejected, "Record bytes refused."},
      {"totalproducerequests", &TopicCounters::produce_requests, "Produce requests."},
      {"totalfetchrequests", &TopicCounters::fetch_requests, "Fetch requests."},
      {"failedproducerequests", &TopicCounters::failed_produce_requests,
       "Produce requests that failed."},
      {"failedfetchrequests", &TopicCounters::failed_fetch_requests, "Fetch requests that failed."},
  };
  const auto topics =
      sum_over_shards(sample, &broker::ShardCounters::topics,
                      [](TopicCounters& sum, const TopicCounters& one) { sum.add(one); });
  for (const auto& column : kColumns) {
    const auto name = std::string("kafka_server_brokertopicmetrics_") + column.name + "_total";
    std::uint64_t all = 0;
    for (const auto& [topic, counters] : topics) {
      if (!topic.empty())
        text.counter(name, column.help, number(counters.*column.value), {{"topic", topic}});
      all += counters.*column.value;
    }
    // The sample without a topic is the sum over all of them, as Kafka has it.
    text.counter(name, column.help, number(all));
  }
  for (const auto& [topic, counters] : topics) {
    if (topic.empty()) continue;
    text.counter("millrace_fetches_out_of_range_total",
                 "Fetches of offsets that the log does not have.",
                 number(counters.fetches_out_of_range), {{"topic", topic}});
  }
  add_conditional_batches(text, topics);
  std::uint64_t index_bytes = 0;
  for (const auto& shard : sample.shards) index_bytes += shard.counters.condition_index_bytes;
  text.gauge("millrace_condition_index_bytes",
             "Memory of the recent keys with which leaders check conditions.", number(index_bytes));
  for (const std::string request : {"produce", "fetch"}) {
    text.counter("kafka_server_brokertopicmetrics_" + request + "messageconversions_total",
                 "Always 0, as in Kafka 4: there is one record format.", 0);
  }
}

void add_requests(MetricsText& text, const NodeSample& sample) {
  using broker::RequestCounters;
  const auto requests = sum_over_shards(sample, &broker::ShardCounters::requests,
                                        [](RequestCounters& sum, const RequestCounters& one) {
                                          sum.requests += one.requests;
                                          sum.errors += one.errors;
                                        });
  const std::string prefix = "kafka_network_requestmetrics_";
  for (const auto& [api, counters] : requests) {
    text.counter(prefix + "requests_total", "Requests by API.", number(counters.requests),
                 {{"request", api}});
    text.counter(prefix + "errors_total", "Requests refused or closed before a handler saw them.",
                 number(counters.errors), {{"request", api}});
  }
  std::uint64_t produce = 0;
  std::uint64_t fetch = 0;
  for (const auto& shard : sample.shards) {
    produce += shard.counters.pending_produce;
    fetch += shard.counters.pending_fetch;
  }
  constexpr const char* kPurgatory = "kafka_server_delayedoperationpurgatory_purgatorysize";
  constexpr const char* kPurgatoryHelp = "Requests that wait.";
  text.gauge(kPurgatory, kPurgatoryHelp, number(produce), {{"delayedOperation", "Produce"}});
  text.gauge(kPurgatory, kPurgatoryHelp, number(fetch), {{"delayedOperation", "Fetch"}});
}

void add_logins(MetricsText& text, const NodeSample& sample) {
  using broker::AuthenticationCounters;
  auto authentications =
      sum_over_shards(sample, &broker::ShardCounters::authentications,
                      [](AuthenticationCounters& sum, const AuthenticationCounters& one) {
                        sum.accepted += one.accepted;
                        sum.refused += one.refused;
                      });
  if (sample.http_logins.accepted + sample.http_logins.refused > 0)
    authentications["HTTP"] = sample.http_logins;
  for (const auto& [mechanism, counters] : authentications) {
    text.counter("millrace_logins_total", "Successful client authentications.",
                 number(counters.accepted), {{"mechanism", mechanism}});
    text.counter("millrace_refused_logins_total", "Failed client authentications.",
                 number(counters.refused), {{"mechanism", mechanism}});
  }
}

void add_denials(MetricsText& text, const NodeSample& sample) {
  std::uint64_t denials = 0;
  for (const auto& shard : sample.shards) denials += shard.counters.denials;
  text.counter("millrace_denials_total", "Uses of a resource that the authorizer denied.",
               number(denials));
}

void add_fetched_bytes(MetricsText& text, const NodeSample& sample) {
  broker::BytesByRack all;
  for (const auto& shard : sample.shards) {
    all.same += shard.counters.fetched_bytes.same;
    all.other += shard.counters.fetched_bytes.other;
    all.unknown += shard.counters.fetched_bytes.unknown;
  }
  add_bytes_by_rack(text, "millrace_fetched_by_az_bytes_total",
                    "Record bytes sent to consumers, by their client.rack or subnet.", all);
}

void add_listener(MetricsText& text, const KafkaListener::Stats& listener) {
  text.counter("kafka_server_socket_server_metrics_connection_creation_total",
               "Client connections accepted.", number(listener.created));
  text.counter("millrace_connections_closed_for_error_total",
               "Client connections that broke a rule or a limit.",
               number(listener.closed_for_error));
  text.gauge("millrace_request_memory_bytes", "Bytes of requests and responses in memory.",
             number(listener.memory_used));
}

void add_certificates(MetricsText& text, const std::vector<CertificateExpiry>& certificates) {
  for (const auto& each : certificates) {
    text.gauge(
        "millrace_tls_certificate_expiry_seconds",
        "When the listener's certificate or one in its chain expires, in seconds since 1970.",
        static_cast<double>(each.expires_at.value()) / 1000, {{"listener", each.listener}});
  }
}

void add_metadata_rates(MetricsText& text, const NodeSample& sample) {
  const bool leads = sample.quorum.leader == sample.node_id;
  text.gauge("kafka_server_raftmetrics_append_records_rate",
             "Metadata entries a second that this node appends as the leader.",
             leads ? sample.rates.metadata_entries : 0);
  text.gauge("kafka_server_raftmetrics_fetch_records_rate",
             "Metadata entries a second that this node receives from the leader.",
             leads ? 0 : sample.rates.metadata_entries);
}

void add_groups(MetricsText& text, const NodeSample& sample) {
  std::uint64_t groups = 0;
  std::uint64_t rebalances = 0;
  for (const auto& shard : sample.shards) {
    groups += shard.counters.groups;
    rebalances += shard.counters.rebalances;
  }
  text.gauge("kafka_coordinator_group_groupmetadatamanager_numgroups",
             "Groups that this node coordinates; /metrics/groups has each.", number(groups));
  text.counter("millrace_group_rebalances_total",
               "Rebalances of groups that this node coordinated.", number(rebalances));
}

}  // namespace

std::string render_metrics(const NodeSample& sample) {
  MetricsText text;
  add_topics(text, sample);
  add_requests(text, sample);
  add_logins(text, sample);
  add_denials(text, sample);
  add_fetched_bytes(text, sample);
  add_connection_metrics(text, sample);
  add_client_metrics(text, sample);
  add_replica_metrics(text, sample);
  add_groups(text, sample);
  add_mirror_metrics(text, sample);
  add_tier_metrics(text, sample);
  add_cluster_metrics(text, sample);
  add_quorum_metrics(text, sample.quorum);
  add_metadata_rates(text, sample);
  if (sample.peers) add_peer_metrics(text, *sample.peers);
  if (sample.replication) add_replication_metrics(text, *sample.replication);
  add_listener(text, sample.listener);
  add_certificates(text, sample.certificates);
  add_memory_metrics(text, sample);
  add_capacity_metrics(text, sample);
  add_process_metrics(text, sample.start_time_seconds);
  return text.render();
}

}  // namespace millrace::node
