#include "node/console/shard_reports.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::node {
namespace {

ReplicaReport replica_report_of(const broker::PartitionStats& stats) {
  ReplicaReport report{
      stats.id,    stats.log_start,  stats.log_end,      stats.high_watermark,
      stats.bytes, stats.is_offline, stats.scrub.damage, stats.scrub.waits_for_repair};
  if (const auto& open = stats.oldest_transaction;
      open && stats.is_leader && stats.has_late_transaction)
    report.late_transaction = {open->producer, open->first_offset, open->since};
  return report;
}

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

void ReplicaSurvey::merge(const ReplicaSurvey& other) {
  topics = merge_topic_usages(topics, other.topics);
  faulty.insert(faulty.end(), other.faulty.begin(), other.faulty.end());
  faulty.resize(std::min(faulty.size(), kFaultyReplicasMax));
  forecast.merge(other.forecast);
}

ReplicaSurvey survey_replicas(const broker::Shard& shard) {
  ReplicaSurvey survey;
  shard.visit_partitions(std::nullopt, [&](const broker::PartitionStats& stats) {
    if (survey.topics.empty() || survey.topics.back().id != stats.id.topic_id)
      survey.topics.push_back({stats.id.topic_id});
    TopicUsage& topic = survey.topics.back();
    topic.disk_bytes += stats.bytes;
    if (stats.is_leader && !stats.is_offline) {
      topic.leader_bytes += stats.bytes;
      topic.offsets += std::max<std::int64_t>(0, stats.high_watermark - stats.log_start);
      ++topic.led_partitions;
    }
    survey.forecast.add(stats);
    const bool is_faulty = stats.is_offline || !stats.scrub.damage.empty() ||
                           (stats.is_leader && stats.has_late_transaction);
    if (is_faulty && survey.faulty.size() < kFaultyReplicasMax)
      survey.faulty.push_back(replica_report_of(stats));
  });
  return survey;
}

std::vector<TopicUsage> merge_topic_usages(const std::vector<TopicUsage>& a,
                                           const std::vector<TopicUsage>& b) {
  std::vector<TopicUsage> sums;
  sums.reserve(a.size() + b.size());
  auto next = b.begin();
  for (const TopicUsage& topic : a) {
    for (; next != b.end() && next->id < topic.id; ++next) sums.push_back(*next);
    sums.push_back(topic);
    if (next != b.end() && next->id == topic.id) sums.back().add(*next++);
  }
  sums.insert(sums.end(), next, b.end());
  return sums;
}

NodeReport report_replicas_of_topic(const broker::Shard& shard, TopicId topic) {
  NodeReport report;
  shard.visit_partitions(topic, [&](const broker::PartitionStats& stats) {
    report.replicas.push_back(replica_report_of(stats));
  });
  return report;
}

NodeReport report_replicas(const broker::Shard& shard, const std::set<TopicPartitionId>& ids) {
  NodeReport report;
  std::optional<TopicId> visited;
  for (const TopicPartitionId& id : ids) {
    if (std::exchange(visited, id.topic_id) == id.topic_id) continue;
    shard.visit_partitions(id.topic_id, [&](const broker::PartitionStats& stats) {
      if (ids.contains(stats.id)) report.replicas.push_back(replica_report_of(stats));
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
