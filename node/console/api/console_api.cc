#include "node/console/api/console_api.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "node/console/api/json_response.h"
#include "node/console/api/resources.h"

namespace millrace::node {
namespace {

using std::chrono::seconds;

/// The resource whose Describe right a path needs. Lists need none, because they are filtered.
enum class Guard : std::uint8_t { kNone, kCluster, kTopic, kGroup };

struct ApiResource {
  std::string_view path;
  Guard guard;
  std::optional<ReportKind> report;
  Duration report_age_max;
  Result<Json> (*render)(const ApiCall&);
};

// The reports on all topics and groups are large, and their numbers change only every 5 s.
constexpr std::array<ApiResource, 13> kApiResources{{
    {"/api/v1/cluster", Guard::kCluster, ReportKind::kSummary, seconds(1), render_cluster},
    {"/api/v1/history", Guard::kCluster, std::nullopt, {}, render_history},
    {"/api/v1/topics", Guard::kNone, ReportKind::kTopics, seconds(5), render_topics},
    {"/api/v1/partitions", Guard::kTopic, ReportKind::kReplicasOfTopic, seconds(1),
     render_partitions},
    {"/api/v1/groups", Guard::kNone, ReportKind::kGroups, seconds(5), render_groups},
    {"/api/v1/offsets", Guard::kGroup, ReportKind::kGroup, seconds(1), render_group_offsets},
    {"/api/v1/members", Guard::kGroup, ReportKind::kGroup, seconds(1), render_group_members},
    {"/api/v1/share-partitions", Guard::kGroup, ReportKind::kSharePartitions, seconds(1),
     render_share_partitions},
    {"/api/v1/clients", Guard::kCluster, ReportKind::kClients, seconds(1), render_clients},
    {"/api/v1/traffic", Guard::kCluster, ReportKind::kZoneTraffic, seconds(5), render_traffic},
    {"/api/v1/reassignments", Guard::kCluster, ReportKind::kReplicas, seconds(1),
     render_reassignments},
    {"/api/v1/mirrors", Guard::kCluster, ReportKind::kMirrors, seconds(1), render_mirrors},
    {"/api/v1/late-transactions", Guard::kCluster, ReportKind::kSummary, seconds(1),
     render_late_transactions},
}};

Status check_parameter_names(const HttpQuery& query) {
  constexpr std::array<std::string_view, 8> kNames{"search", "sort",  "order", "offset",
                                                   "limit",  "topic", "group", "range"};
  for (const auto& [name, value] : query) {
    if (std::ranges::count(kNames, name) > 0) continue;
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("there is no parameter '{}'; the API has {}", name, fmt::join(kNames, ", ")));
  }
  return {};
}

/// Checks the viewer's right, and returns the request for the nodes. A topic or group that the
/// viewer may not describe gives the same error whether it exists or not.
Result<ReportRequest> authorize_request(const ApiResource& resource, const HttpQuery& query,
                                        const Viewer& viewer,
                                        const controller::MetadataImage& image) {
  RETURN_IF_ERROR(check_parameter_names(query));
  ReportRequest request{resource.report.value_or(ReportKind::kSummary)};
  const auto denied = [&](const std::string& what) {
    return fail(ErrorCode::kPermission,
                fmt::format("{} may not describe {}; that needs an ACL with the operation Describe",
                            viewer.principal, what));
  };
  if (resource.guard == Guard::kCluster && !viewer.may_describe_cluster())
    return denied("the cluster");
  if (resource.guard == Guard::kNone || resource.guard == Guard::kCluster) return request;
  const std::string kind = resource.guard == Guard::kTopic ? "topic" : "group";
  if (!query.contains(kind))
    return fail(ErrorCode::kInvalidArgument, fmt::format("this path needs ?{}=NAME", kind));
  const std::string& name = query.at(kind);
  if (!(resource.guard == Guard::kTopic ? viewer.may_describe_topic(name)
                                        : viewer.may_describe_group(name)))
    return denied(fmt::format("the {} '{}'", kind, name));
  if (resource.guard == Guard::kGroup) {
    request.group = name;
  } else if (const controller::Topic* const topic = image.topic(name)) {
    request.topic = topic->id;
  } else {
    return fail(ErrorCode::kNotFound, fmt::format("there is no topic '{}'", name));
  }
  return request;
}

/// The progress of further reassignments is shown as unknown.
std::vector<TopicPartitionId> reassigning_ids(const TopicIndex& index) {
  std::vector<TopicPartitionId> ids;
  for (const auto& [topic, partition] : index.reassigning()) {
    if (ids.size() < kRequestedPartitionsMax) ids.push_back({topic->id, partition});
  }
  return ids;
}

HttpResponse response_for(const Error& error) {
  switch (error.code) {
    case ErrorCode::kPermission:
      return error_response(403, error.message);
    case ErrorCode::kNotFound:
      return error_response(404, error.message);
    case ErrorCode::kTimedOut:
      return error_response(503, error.message);
    default:
      return error_response(400, error.message);
  }
}

HttpResponse render_resource(const ApiResource& resource, const ApiCall& call) {
  Result<Json> body = resource.render(call);
  if (!body) return response_for(body.error());
  Json& missing = (*body)["missing"] = Json::array();
  for (const auto& [node, collected] : call.reports) {
    const bool lacks_survey = collected.report && !collected.report->summary.has_survey;
    const std::string reason = lacks_survey ? "it has just started" : collected.problem;
    if (!reason.empty()) missing.push_back({{"node_id", node.value()}, {"reason", reason}});
  }
  return json_response(*body);
}

}  // namespace

std::vector<std::string> ConsoleApi::paths() {
  std::vector<std::string> paths;
  paths.reserve(kApiResources.size());
  for (const ApiResource& resource : kApiResources) paths.emplace_back(resource.path);
  return paths;
}

void ConsoleApi::handle(HttpRequest request, Viewer viewer, ClusterView view,
                        HttpServer::Respond respond) {
  const ApiResource& resource = *std::ranges::find(kApiResources, request.path, &ApiResource::path);
  Result<ReportRequest> wanted = authorize_request(resource, request.query, viewer, *view.image);
  if (!wanted) return std::move(respond)(response_for(wanted.error()));
  index_.update(view.image);
  if (wanted->kind == ReportKind::kReplicas) wanted->partitions = reassigning_ids(index_);
  std::vector<NodeId> nodes;
  const bool has_nothing_to_report =
      wanted->kind == ReportKind::kReplicas && wanted->partitions.empty();
  if (resource.report && !has_nothing_to_report) {
    for (const auto& [id, broker] : view.image->brokers()) nodes.push_back(id);
  }
  auto render = [this, &resource, query = std::move(request.query), viewer = std::move(viewer),
                 view = std::move(view),
                 respond = std::move(respond)](const CollectedReports& reports) mutable {
    std::move(respond)(render_resource(resource, {query, viewer, view, index_, reports, history_,
                                                  health_, clock_.now(), clock_.wall_now()}));
  };
  collector_.collect(nodes, *wanted, resource.report_age_max, std::move(render));
}

}  // namespace millrace::node
