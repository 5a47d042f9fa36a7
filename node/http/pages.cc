#include "node/http/pages.h"

#include "node/metrics/group_metrics.h"
#include "node/metrics/partition_metrics.h"

namespace millrace::node {
namespace {

constexpr const char* kMetricsType = "text/plain; version=0.0.4; charset=utf-8";
constexpr const char* kIndex =
    "/healthz\n/readyz\n/metrics\n/metrics/partitions\n/metrics/groups\n/debug/state\n";

/// Of a page of metrics; null for others.
std::string (*renderer_of(const std::string& path))(const NodeSample&) {
  if (path == "/metrics") return &render_metrics;
  if (path == "/metrics/partitions") return &render_partition_metrics;
  if (path == "/metrics/groups") return &render_group_metrics;
  return nullptr;
}

}  // namespace

void Pages::handle(const std::string& path, HttpServer::Respond respond) {
  if (path == "/healthz") return std::move(respond)({.body = "ok\n"});
  if (path == "/readyz") {
    return std::move(respond)({.status = readiness_.is_ready() ? 200 : 503,
                               .content_type = "application/json",
                               .body = readiness_.to_json()});
  }
  if (path == "/") return std::move(respond)({.body = kIndex});
  const auto render = renderer_of(path);
  if (render == nullptr && path != "/debug/state") {
    return std::move(respond)(
        {.status = 404, .body = std::string("there is no such page; try\n") + kIndex});
  }
  if (!sources_.sample)
    return std::move(respond)({.status = 503, .body = "the node is starting\n"});
  if (path == "/debug/state") {
    return sources_.describe([respond = std::move(respond)](std::string text) mutable {
      std::move(respond)({.body = std::move(text)});
    });
  }
  const bool with_groups = render == &render_group_metrics;
  sources_.sample(with_groups, [render, respond = std::move(respond)](NodeSample sample) mutable {
    std::move(respond)({.content_type = kMetricsType, .body = render(sample)});
  });
}

}  // namespace millrace::node
