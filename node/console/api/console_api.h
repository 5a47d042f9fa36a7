#pragma once

#include <string>
#include <vector>

#include "node/console/cluster_link.h"
#include "node/console/health_monitor.h"
#include "node/console/report_collector.h"
#include "node/console/topic_index.h"
#include "node/console/viewer.h"
#include "node/http/http_server.h"

namespace millrace::node {

/// Serves the resources of the JSON API to viewers that are already authenticated: it checks their
/// rights, collects the reports that a resource needs, and renders it. Owned by the Console, on the
/// HTTP loop.
class ConsoleApi {
 public:
  /// All outlive the API.
  ConsoleApi(const Clock& clock, ReportCollector& collector, const ClusterHistory& history)
      : clock_(clock), collector_(collector), history_(history) {}

  static std::vector<std::string> paths();
  /// Requires: the path of the request is one of paths().
  void handle(HttpRequest request, Viewer viewer, ClusterView view, HttpServer::Respond respond);

 private:
  const Clock& clock_;
  ReportCollector& collector_;
  const ClusterHistory& history_;
  HealthMonitor health_;
  TopicIndex index_;
};

}  // namespace millrace::node
