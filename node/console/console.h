#pragma once

#include <optional>
#include <string>

#include "node/console/api/console_api.h"
#include "node/console/history_exchange.h"
#include "node/console/http_access.h"
#include "node/console/node_reporter.h"
#include "node/console/pending_reports.h"
#include "node/console/records/records_api.h"
#include "node/console/records/scan_workers.h"
#include "node/http/router.h"

namespace millrace::node {

/// Joins the parts of the console: the page, the JSON API with its login, and the reports between
/// the nodes (docs/decisions/0030-the-console.md). A node without an HTTP listener has one too,
/// because other nodes need its reports.
///
/// Owner: NodePages. Lives on the HTTP loop. Nothing survives a restart.
class Console {
 public:
  using OnReport = absl::AnyInvocable<void(Result<SharedBytes>) &&>;
  /// The references outlive the console.
  struct Context {
    NodeId node_id;
    Loop& loop;
    Executor& pool;
    const Clock& clock;
    HttpAccess::Options access;
    std::string secret;  // random
    Duration failed_login_delay;
    RecordsApi::Options records;
  };

  explicit Console(Context context);

  /// To be called before the loop runs.
  void add_routes(HttpRouter& router);
  /// Until this call, the API and requests for reports get the response that the node is starting.
  void start(NodeReporter::Context node, ScanWorkers::Context scans);
  /// Waits for the scans that are running. Requires: the loop has stopped.
  void stop() { scans_.reset(); }

  /// Returns a handler that calls `handler` only for a client that has logged in and may describe
  /// the cluster.
  HttpServer::Handler require_login(HttpServer::Handler handler);
  /// Handles the request of another node.
  void on_report_request(ByteView bytes, OnReport respond);
  [[nodiscard]] const broker::AuthenticationCounters& login_counters() const {
    return access_.counters();
  }
  [[nodiscard]] double shard_cpu_seconds() const {
    return reporter_ ? reporter_->shard_cpu_seconds() : 0;
  }

 private:
  using WithView = absl::AnyInvocable<void(const HttpRequest&, ClusterView, HttpServer::Respond)>;

  HttpServer::Handler with_view(WithView handler);
  void tick();
  void make_report(const ReportRequest& request, ReportCollector::OnReport done);
  void request_report(NodeId node, const ReportRequest& request, ReportCollector::OnReport done);
  void request_scan(NodeId node, ScanRequest request, RecordsApi::OnScan done);
  void on_scan_request(ByteView bytes, OnReport respond);

  const NodeId node_id_;
  Loop& loop_;
  ClusterLink* link_ = nullptr;  // null until start()
  ClusterHistory history_;
  std::optional<NodeReporter> reporter_;
  PendingReports pending_;
  ReportCollector collector_;
  HistoryExchange exchange_;
  HttpAccess access_;
  ConsoleApi api_;
  RecordsApi records_;
  std::optional<ScanWorkers> scans_;  // from start() on, if records are enabled
};

}  // namespace millrace::node
