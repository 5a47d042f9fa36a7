#include "node/metrics/tier_metrics.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace millrace::node {

namespace {

/// Of the partitions that this node leads.
std::map<std::string, broker::TierStats> tiers_by_topic(const NodeSample& sample) {
  std::map<std::string, broker::TierStats> topics;
  for (const ShardSample& shard : sample.shards) {
    for (const broker::PartitionStats& partition : shard.partitions) {
      if (!partition.tier || !partition.is_leader) continue;
      broker::TierStats& sum = topics[partition.topic];
      sum.uploaded_bytes += partition.tier->uploaded_bytes;
      sum.pending_bytes += partition.tier->pending_bytes;
      sum.pending_time = std::max(sum.pending_time, partition.tier->pending_time);
    }
  }
  return topics;
}

void add_object_counters(MetricsText& text, const NodeSample& sample, const char* name,
                         const char* method,
                         broker::ObjectCounters broker::ShardCounters::* counters) {
  const auto add = [&](const char* suffix, const std::string& help,
                       std::uint64_t broker::ObjectCounters::* field) {
    std::uint64_t sum = 0;
    for (const ShardSample& shard : sample.shards) sum += (shard.counters.*counters).*field;
    text.counter(fmt::format("kafka_server_brokertopicmetrics_remote{}{}_total", name, suffix),
                 help, number(sum));
  };
  add("requests", fmt::format("{} requests to the bucket, without their retries.", method),
      &broker::ObjectCounters::requests);
  add("errors", fmt::format("{} requests to the bucket that have failed despite retries.", method),
      &broker::ObjectCounters::errors);
  add("bytes", fmt::format("Bytes of the successful {} requests.", method),
      &broker::ObjectCounters::bytes);
}

}  // namespace

void add_tier_metrics(MetricsText& text, const NodeSample& sample) {
  for (const auto& [topic, stats] : tiers_by_topic(sample)) {
    const MetricsText::Labels labels = {{"topic", topic}};
    text.gauge("kafka_server_brokertopicmetrics_remotelogsizebytes",
               "Bytes of the uploaded records, before the bucket's compression.",
               number(stats.uploaded_bytes), labels);
    text.gauge("kafka_server_brokertopicmetrics_remotecopylagbytes",
               "Bytes of the records that wait for their upload.", number(stats.pending_bytes),
               labels);
    text.gauge(
        "millrace_tier_upload_delay_seconds",
        "The longest time for which a partition with waiting records has not completed an upload.",
        std::chrono::duration<double>(stats.pending_time).count(), labels);
  }
  if (sample.shards.empty() || sample.shards.front().memory.tier.limit == 0) return;
  add_object_counters(text, sample, "copy", "PUT", &broker::ShardCounters::remote_copies);
  add_object_counters(text, sample, "fetch", "GET", &broker::ShardCounters::remote_fetches);
  const broker::ShardCounters& cluster = sample.shards.front().counters;
  if (cluster.backup_age_ms < 0) return;
  const auto seconds = [](std::int64_t ms) { return static_cast<double>(ms) / 1000; };
  text.gauge(
      "millrace_backup_age_seconds",
      "The age of the cluster's newest complete backup, or the time since its first backup began.",
      seconds(cluster.backup_age_ms));
  text.gauge("millrace_backup_interval_seconds", "The setting millrace.backup.interval.ms.",
             seconds(cluster.backup_interval_ms));
  text.gauge("millrace_tier_sweep_age_seconds",
             "The time since the cluster has last deleted all unused objects, or since its first "
             "backup began.",
             seconds(cluster.sweep_age_ms));
}

}  // namespace millrace::node
