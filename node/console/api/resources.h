#pragma once

#include "node/console/api/list_page.h"
#include "node/console/cluster_link.h"
#include "node/console/health_monitor.h"
#include "node/console/report_collector.h"
#include "node/console/topic_index.h"
#include "node/console/viewer.h"

/// The resources of the JSON API: docs/reference/http-api.md. Each function renders one response
/// from data that is already collected. Errors: kInvalidArgument for a bad parameter, kNotFound,
/// and kTimedOut if a node that has not reported may have the resource.
namespace millrace::node {

/// The viewer has the right for the resource itself; the functions leave out the topics and groups
/// that it may not describe.
struct ApiCall {
  const HttpQuery& query;
  const Viewer& viewer;
  const ClusterView& view;
  TopicIndex& index;
  const CollectedReports& reports;
  const ClusterHistory& history;
  HealthMonitor& health;
  MonotonicTime now;
  TimestampMs wall_now;
};

// cluster_resources.cc
Result<Json> render_cluster(const ApiCall& call);
// history_resource.cc
Result<Json> render_history(const ApiCall& call);
// topic_resources.cc
Result<Json> render_topics(const ApiCall& call);
/// Requires: the topic of the query exists.
Result<Json> render_partitions(const ApiCall& call);
// group_resources.cc
Result<Json> render_groups(const ApiCall& call);
Result<Json> render_group_offsets(const ApiCall& call);
Result<Json> render_group_members(const ApiCall& call);
Result<Json> render_share_partitions(const ApiCall& call);
// client_resource.cc
Result<Json> render_clients(const ApiCall& call);
// traffic_resource.cc
Result<Json> render_traffic(const ApiCall& call);

// activity_resources.cc
Result<Json> render_reassignments(const ApiCall& call);
Result<Json> render_mirrors(const ApiCall& call);
Result<Json> render_late_transactions(const ApiCall& call);

}  // namespace millrace::node
