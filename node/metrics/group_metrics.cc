#include "node/metrics/group_metrics.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "health/cluster_snapshot.h"
#include "node/metrics/metrics_text.h"
#include "node/metrics/share_metrics.h"

namespace millrace::node {
namespace {

using broker::GroupStats;
using Ends = std::map<health::NamedPartition, health::LogBound>;

Ends ends_of(const NodeSample& sample) {
  Ends ends;
  for (const auto& shard : sample.shards) {
    for (const auto& each : shard.partitions) {
      if (each.is_in_sync && !each.is_offline)
        ends[{each.topic, each.id.partition}] = {each.high_watermark,
                                                 each.high_watermark + -each.markers_at_end};
    }
  }
  return ends;
}

/// Returns a group's lag in one partition, in records. Uses the high watermark of this node's
/// in-sync replica if there is one, and otherwise the lag that the partition's leader last
/// reported. Returns nullopt if the lag is unknown.
std::optional<std::int64_t> lag_of(const GroupStats::Committed& committed, const Ends& ends) {
  if (committed.offset < Offset(0)) return std::nullopt;
  if (const auto end = ends.find({committed.topic, committed.partition}); end != ends.end())
    return end->second.records_behind(committed.offset);
  if (committed.lag) return committed.lag->records;
  return std::nullopt;
}

struct TopicSum {
  double offset = 0;
  double lag = 0;
  bool is_lag_known = true;
  std::vector<broker::GroupLag> told;
};

/// Adds the metrics about a group's unread records in one topic: the age of the oldest one, how
/// many were already deleted, and the time until retention deletes the next one. `told` has the lag
/// of each partition whose leader has reported it.
void add_unread(MetricsText& text, const std::string& group, const std::string& topic,
                const std::vector<broker::GroupLag>& told) {
  std::int64_t age_ms = 0;
  std::int64_t lost = 0;
  double lost_total = 0;
  std::int64_t by_time = storage::kNeverMs;
  std::int64_t by_size = storage::kNeverMs;
  for (const auto& each : told) {
    age_ms = std::max(age_ms, each.age_ms);
    lost += each.lost_records;
    lost_total += number(each.lost_records_total);
    by_time = std::min(by_time, each.first_unread.deleted_by_time_in_ms);
    by_size = std::min(by_size, each.first_unread.deleted_by_size_in_ms);
  }
  const MetricsText::Labels labels = {{"consumergroup", group}, {"topic", topic}};
  text.gauge("millrace_group_lag_seconds", "Age of the oldest unread record.",
             number(age_ms) / 1000, labels);
  text.gauge("millrace_group_unread_deleted_records",
             "Records between the committed offsets and the log starts.", number(lost), labels);
  text.counter("millrace_group_topic_records_lost_total",
               "Sum of millrace_group_records_lost_total over the topic.", lost_total, labels);
  for (const auto& [limit, ms] : {std::pair("time", by_time), std::pair("size", by_size)}) {
    if (ms == storage::kNeverMs) continue;
    text.gauge("millrace_group_unread_time_to_deletion_seconds",
               "Seconds until retention deletes the first unread record.", number(ms) / 1000,
               {{"consumergroup", group}, {"topic", topic}, {"limit", limit}});
  }
}

void add_offset(MetricsText& text, const std::string& group, const GroupStats::Committed& committed,
                std::optional<std::int64_t> lag) {
  const MetricsText::Labels labels = {{"consumergroup", group},
                                      {"topic", committed.topic},
                                      {"partition", to_string(committed.partition)}};
  text.gauge("kafka_consumergroup_current_offset", "Next record that the group reads.",
             number(committed.offset), labels);
  if (lag)
    text.gauge("kafka_consumergroup_lag", "Records that the group has not read.", number(*lag),
               labels);
  if (!committed.lag) return;
  text.gauge("kafka_consumer_lag_millis", "Age of the first unread record.",
             number(committed.lag->age_ms), labels);
  text.counter("millrace_group_records_lost_total",
               "Records that were deleted before the group had committed them.",
               number(committed.lag->lost_records_total), labels);
}

void add_offsets(MetricsText& text, const GroupStats& group, const Ends& ends) {
  std::map<std::string, TopicSum> topics;
  for (const auto& committed : group.offsets) {
    const auto lag = lag_of(committed, ends);
    add_offset(text, group.id, committed, lag);
    if (committed.offset < Offset(0)) continue;  // "no position"
    TopicSum& sum = topics[committed.topic];
    sum.offset += number(committed.offset);
    sum.lag += number(lag.value_or(0));
    sum.is_lag_known = sum.is_lag_known && lag.has_value();
    if (committed.lag) sum.told.push_back(*committed.lag);
  }
  for (const auto& [topic, sum] : topics) {
    const MetricsText::Labels labels = {{"consumergroup", group.id}, {"topic", topic}};
    text.gauge("kafka_consumergroup_current_offset_sum",
               "Sum of the committed offsets over the topic.", sum.offset, labels);
    if (sum.is_lag_known)
      text.gauge("kafka_consumergroup_lag_sum", "Sum of the lag over the topic.", sum.lag, labels);
    if (!sum.told.empty()) add_unread(text, group.id, topic, sum.told);
  }
}

/// Adds the time until the first of the group's committed offsets may expire. Skips partitions in
/// which the group has unread records, because those offsets do not expire, and partitions without
/// an in-sync replica on this node.
void add_offset_expiry(MetricsText& text, const GroupStats& group, const Ends& ends) {
  Duration least = Duration::max();
  for (const auto& committed : group.offsets) {
    const auto end = ends.find({committed.topic, committed.partition});
    if (committed.until_expiry && end != ends.end() && end->second.markers_from <= committed.offset)
      least = std::min(least, *committed.until_expiry);
  }
  if (least == Duration::max()) return;
  text.gauge("millrace_group_time_to_expiry_seconds",
             "Seconds until the first committed offset may expire.",
             std::chrono::duration<double>(least).count(), {{"consumergroup", group.id}});
}

}  // namespace

std::string render_group_metrics(const NodeSample& sample) {
  MetricsText text;
  const Ends ends = ends_of(sample);
  for (const auto& shard : sample.shards) {
    for (const GroupStats& group : shard.groups) {
      text.gauge("kafka_consumergroup_members", "Members of the group.",
                 static_cast<double>(group.members), {{"consumergroup", group.id}});
      add_offsets(text, group, ends);
      add_offset_expiry(text, group, ends);
    }
  }
  add_share_metrics(text, sample);
  return text.render();
}

}  // namespace millrace::node
