#pragma once

#include <optional>

#include "controller/metadata/image.h"
#include "node/console/records/read_audit.h"
#include "node/console/records/scan.h"
#include "node/http/http_server.h"

namespace millrace::node {

inline constexpr const char* kRecordsPath = "/api/v1/records";
/// HTTP requests for records that one node serves at a time.
inline constexpr std::size_t kRecordRequestsMax = 16;

/// Serves /api/v1/records: it checks the request, and joins the scans of the partitions' leaders
/// (docs/decisions/0043-records-in-the-console.md). Owned by the Console, on the HTTP loop.
class RecordsApi {
 public:
  using OnScan = absl::AnyInvocable<void(Result<ScanResponse>) &&>;
  using SendScan = absl::AnyInvocable<void(NodeId leader, ScanRequest, OnScan)>;
  struct Options {
    NodeId node_id;
    bool is_enabled = false;
    std::vector<std::string> hosts;  // millrace.console.hosts
  };

  RecordsApi(Options options, const Clock& clock, SendScan send)
      : options_(std::move(options)), clock_(clock), send_(std::move(send)) {}

  [[nodiscard]] bool is_enabled() const { return options_.is_enabled; }
  /// `viewer` is authenticated.
  void handle(const HttpRequest& request, const Viewer& viewer,
              const controller::MetadataImage& image, HttpServer::Respond respond);

 private:
  std::optional<HttpResponse> find_refusal(const HttpRequest& request, const Viewer& viewer,
                                           const controller::MetadataImage& image);
  void scan_on_leaders(const ScanRequest& request, const controller::MetadataImage& image,
                       HttpServer::Respond respond);

  const Options options_;
  const Clock& clock_;
  SendScan send_;
  ReadAudit audit_;
  std::size_t in_flight_ = 0;
};

}  // namespace millrace::node
