#include "node/console/shard_reports.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::node {
namespace {

/// `is_by_partition` keeps a row for each partition, instead of their sum for each topic.
GroupReport group_report_of(const broker::GroupStats& stats, bool is_by_partition) {
  GroupReport report{stats.id, stats.state, stats.members};
  for (const broker::GroupStats::Committed& committed : stats.offsets) {
    if (committed.offset < Offset(0)) continue;  // clients commit -1 for "no position"
    if (is_by_partition) {
      report.lags.push_back({committed.topic, committed.partition, committed.offset});
    } else if (report.lags.empty() || report.lags.back().topic != committed.topic) {
      report.lags.push_back({committed.topic});
    }
    LagReport& lag = report.lags.back();
    lag.is_known = lag.is_known && committed.lag.has_value();
    if (!committed.lag) continue;
    lag.records += committed.lag->records;
    lag.deleted_records += committed.lag->lost_records;
    lag.age_ms = std::max(lag.age_ms, committed.lag->age_ms);
  }
  return report;
}

}  // namespace

ReplicaReport replica_report_of(const broker::PartitionStats& stats) {
  ReplicaReport report{
      stats.id,    stats.log_start,  stats.log_end,      stats.high_watermark,
      stats.bytes, stats.is_offline, stats.scrub.damage, stats.scrub.waits_for_repair};
  if (const auto& open = stats.oldest_transaction;
      open && stats.is_leader && stats.has_late_transaction)
    report.late_transaction = {open->producer, open->first_offset, open->since};
  return report;
}

NodeReport report_replicas_of_topic(const broker::Shard& shard, TopicId topic) {
  NodeReport report;
  shard.visit_partitions({topic, PartitionIndex(0)}, [&](const broker::PartitionStats& stats) {
    if (stats.id.topic_id != topic) return false;
    report.replicas.push_back(replica_report_of(stats));
    return true;
  });
  return report;
}

NodeReport report_replicas(const broker::Shard& shard, const std::set<TopicPartitionId>& ids) {
  NodeReport report;
  for (const TopicPartitionId& id : ids) {
    shard.visit_partitions(id, [&](const broker::PartitionStats& stats) {
      if (stats.id == id) report.replicas.push_back(replica_report_of(stats));
      return false;
    });
  }
  return report;
}

NodeReport report_groups(const broker::Shard& shard) {
  NodeReport report;
  for (const broker::GroupStats& stats : shard.group_stats())
    report.groups.push_back(group_report_of(stats, /*is_by_partition=*/false));
  return report;
}

NodeReport report_group(const broker::Shard& shard, const std::string& id) {
  NodeReport report;
  std::optional<broker::GroupDetails> details = shard.group_details(id);
  if (!details) return report;
  GroupReport& group =
      report.groups.emplace_back(group_report_of(details->stats, /*is_by_partition=*/true));
  group.type = details->type;
  group.protocol_type = std::move(details->protocol_type);
  group.assignor = std::move(details->assignor);
  group.members = std::move(details->members);
  return report;
}

NodeReport report_mirrors(const broker::Shard& shard) {
  NodeReport report;
  for (const broker::MirrorStats& stats : shard.mirror_stats()) {
    MirrorReport& mirror = report.mirrors.emplace_back(MirrorReport{stats.name, stats.problems});
    for (const broker::CopyStats& copy : stats.partitions) {
      if (mirror.topics.empty() || mirror.topics.back().topic != copy.topic)
        mirror.topics.push_back({copy.topic});
      MirroredTopicReport& topic = mirror.topics.back();
      topic.known_partitions += copy.lag >= 0 ? 1 : 0;
      topic.lag += std::max<std::int64_t>(0, copy.lag);
      topic.behind_ms = std::max(topic.behind_ms, copy.behind_ms);
      if (topic.problem.empty() && !copy.problem.empty())
        topic.problem = fmt::format("partition {}: {}", copy.partition.value(), copy.problem);
    }
  }
  return report;
}

}  // namespace millrace::node
