#pragma once

#include <set>
#include <string>
#include <vector>

#include "broker/shard.h"
#include "node/console/node_report.h"
#include "node/metrics/disk_forecast.h"

/// The parts of a node's reports that one shard has. The functions that take a shard run on its
/// loop.
namespace millrace::node {

/// The result of one pass over all replicas of a shard, or of several shards.
struct ReplicaSurvey {
  std::vector<TopicUsage> topics;  // sorted by id; without traffic
  std::vector<ReplicaReport> faulty;
  DiskForecast forecast;

  void merge(const ReplicaSurvey& other);
};
ReplicaSurvey survey_replicas(const broker::Shard& shard);

/// Returns the sums by topic. Requires: both lists are sorted by id, and have each id once.
std::vector<TopicUsage> merge_topic_usages(const std::vector<TopicUsage>& a,
                                           const std::vector<TopicUsage>& b);

NodeReport report_replicas_of_topic(const broker::Shard& shard, TopicId topic);
NodeReport report_replicas(const broker::Shard& shard, const std::set<TopicPartitionId>& ids);
NodeReport report_groups(const broker::Shard& shard);
NodeReport report_group(const broker::Shard& shard, const std::string& id);
NodeReport report_mirrors(const broker::Shard& shard);

}  // namespace millrace::node
