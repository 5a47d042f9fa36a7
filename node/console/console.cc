#include "node/console/console.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "node/console/api/json_response.h"
#include "node/console/console_files.h"
#include "node/console/records/scan_codec.h"
#include "node/console/report_codec.h"
#include "node/loops/post_after.h"

namespace millrace::node {
namespace {

constexpr std::chrono::seconds kFirstMeasurementDelay{1};
/// After its last read, a leader may still wait for the schema registry and the decoder.
constexpr Duration kRemoteScanTimeout = 2 * kScanTimeout;

}  // namespace

Console::Console(Context context)
    : node_id_(context.node_id),
      loop_(context.loop),
      pending_({[this](const ReportRequest& request, PendingReports::OnMade made) {
                  if (reporter_) reporter_->report(request, std::move(made));
                },
                std::bind_front(post_after, std::ref(loop_))}),
      collector_(context.clock, {std::bind_front(&Console::request_report, this),
                                 std::bind_front(post_after, std::ref(loop_))}),
      exchange_(node_id_, context.clock, history_, std::bind_front(&Console::request_report, this)),
      access_(std::move(context.access),
              {context.clock, loop_, context.pool, std::bind_front(post_after, std::ref(loop_)),
               std::move(context.secret), context.failed_login_delay}),
      api_(context.clock, collector_, history_),
      records_(std::move(context.records), context.clock,
               std::bind_front(&Console::request_scan, this)) {}

void Console::start(NodeReporter::Context node, ScanWorkers::Context scans) {
  if (records_.is_enabled()) scans_.emplace(std::move(scans));
  link_ = &node.link;
  reporter_.emplace(std::move(node), history_);
  post_after(loop_, kFirstMeasurementDelay, [this] { tick(); });
}

void Console::tick() {
  post_after(loop_, kMeasuringInterval, [this] { tick(); });
  if (reporter_) reporter_->measure();
  collector_.expire();
  link_->view([this](const ClusterView& view) {
    std::vector<NodeId> nodes;
    for (const auto& [id, broker] : view.image->brokers()) nodes.push_back(id);
    exchange_.refresh(nodes);
  });
}

// --- HTTP ---

void Console::add_routes(HttpRouter& router) {
  add_console_files(router);
  router.add_unlisted("/api/v1/session",
                      with_view([this](const HttpRequest& request, const ClusterView& view,
                                       HttpServer::Respond respond) {
                        access_.handle_session(request, *view.image, std::move(respond));
                      }),
                      {"POST", "DELETE"});
  const auto serve = [this](const HttpRequest& request, const ClusterView& view,
                            HttpServer::Respond respond) {
    access_.authenticate(request, *view.image, access_.needs_login(*view.image), std::move(respond),
                         [this, request, view](Viewer viewer, HttpServer::Respond later) {
                           if (request.path == kRecordsPath)
                             return records_.handle(request, viewer, *view.image, std::move(later));
                           api_.handle(request, std::move(viewer), view, std::move(later));
                         });
  };
  for (const std::string& path : ConsoleApi::paths()) router.add_unlisted(path, with_view(serve));
  router.add_unlisted(kRecordsPath, with_view(serve));
  router.set_not_found_below("/api/", [](const HttpRequest&, HttpServer::Respond respond) {
    std::move(respond)(
        error_response(404, fmt::format("the API has no such path; it has /api/v1/session, {}, {}",
                                        kRecordsPath, fmt::join(ConsoleApi::paths(), ", "))));
  });
}

/// A starting node does not know the cluster's users yet, so it shows nothing.
HttpServer::Handler Console::with_view(WithView handler) {
  return [this, handler = std::make_shared<WithView>(std::move(handler))](
             const HttpRequest& request, HttpServer::Respond respond) {
    if (link_ == nullptr)
      return std::move(respond)(
          error_response(503, "the node is starting; /readyz says what it waits for"));
    link_->view([handler, request, respond = std::move(respond)](ClusterView view) mutable {
      (*handler)(request, std::move(view), std::move(respond));
    });
  };
}

HttpServer::Handler Console::require_login(HttpServer::Handler handler) {
  return with_view(
      [this, handler = std::make_shared<HttpServer::Handler>(std::move(handler))](
          const HttpRequest& request, const ClusterView& view, HttpServer::Respond respond) {
        access_.authenticate(
            request, *view.image, /*needs_login=*/true, std::move(respond),
            [handler, request](const Viewer& viewer, HttpServer::Respond later) {
              if (viewer.may_describe_cluster()) return (*handler)(request, std::move(later));
              std::move(later)(error_response(
                  403, viewer.principal + " needs Describe on the cluster for this path"));
            });
      });
}

// --- Reports ---

void Console::request_report(NodeId node, const ReportRequest& request,
                             ReportCollector::OnReport done) {
  if (node == node_id_) return make_report(request, std::move(done));
  link_->send(node, encode_report_request(request), kReportTimeout,
              [done = std::move(done)](const Result<SharedBytes>& bytes) mutable {
                if (!bytes) return std::move(done)(fail(bytes.error()));
                Result<NodeReport> report = decode_report(bytes->view());
                if (!report) return std::move(done)(fail(report.error()));
                std::move(done)(std::make_shared<const NodeReport>(std::move(*report)));
              });
}

void Console::make_report(const ReportRequest& request, ReportCollector::OnReport done) {
  if (reporter_) return pending_.start(request, std::move(done));
  loop_.post([done = std::move(done)]() mutable {
    std::move(done)(fail(ErrorCode::kNotFound, "it is starting"));
  });
}

void Console::on_report_request(ByteView bytes, OnReport respond) {
  if (is_scan_request(bytes)) return on_scan_request(bytes, std::move(respond));
  const Result<ReportRequest> request = decode_report_request(bytes);
  if (!request) return std::move(respond)(fail(request.error()));
  make_report(*request, [respond = std::move(respond)](const Result<ReportPtr>& report) mutable {
    if (!report) return std::move(respond)(fail(report.error()));
    std::move(respond)(encode_report(**report));
  });
}

// --- Records ---

void Console::request_scan(NodeId node, ScanRequest request, RecordsApi::OnScan done) {
  if (node == node_id_) {
    if (scans_) return scans_->scan(std::move(request), std::move(done));
    return std::move(done)(fail(
        ErrorCode::kNotFound,
        records_.is_enabled() ? "it is starting" : "its file lacks millrace.console.records=true"));
  }
  link_->send(node, encode_scan_request(request), kRemoteScanTimeout,
              [done = std::move(done)](const Result<SharedBytes>& bytes) mutable {
                if (!bytes) return std::move(done)(fail(bytes.error()));
                std::move(done)(decode_scan_response(bytes->view()));
              });
}

void Console::on_scan_request(ByteView bytes, OnReport respond) {
  Result<ScanRequest> request = decode_scan_request(bytes);
  if (!request) return std::move(respond)(fail(request.error()));
  request_scan(node_id_, std::move(*request),
               [respond = std::move(respond)](const Result<ScanResponse>& response) mutable {
                 if (!response) return std::move(respond)(fail(response.error()));
                 std::move(respond)(encode_scan_response(*response));
               });
}

}  // namespace millrace::node
