#include "node/assembly/node_pages.h"

#include "controller/metadata/effective_settings.h"
#include "node/assembly/gather.h"
#include "node/loops/threads.h"
#include "node/metrics/group_metrics.h"
#include "node/metrics/partition_metrics.h"
#include "node/tls/listener_tls.h"

namespace millrace::node {
namespace {

constexpr const char* kMetricsContentType = "text/plain; version=0.0.4; charset=utf-8";

HttpResponse still_starting() {
  return {.status = 503, .body = "the node is starting\n"};
}

}  // namespace

NodePages::NodePages(Ground ground) : ground_(std::move(ground)) {
  add_routes();
}

void NodePages::add_routes() {
  router_.add("/healthz", [](const HttpRequest&, HttpServer::Respond respond) {
    std::move(respond)({.body = "ok\n"});
  });
  router_.add("/readyz", [this](const HttpRequest&, HttpServer::Respond respond) {
    std::move(respond)({.status = ground_.readiness.is_ready() ? 200 : 503,
                        .content_type = "application/json",
                        .body = ground_.readiness.to_json()});
  });
  add_metrics_route("/metrics", &render_metrics, /*with_groups=*/false);
  add_metrics_route("/metrics/partitions", &render_partition_metrics, /*with_groups=*/false);
  add_metrics_route("/metrics/groups", &render_group_metrics, /*with_groups=*/true);
  router_.add("/debug/state", [this](const HttpRequest&, HttpServer::Respond respond) {
    if (!quorum_) return std::move(respond)(still_starting());
    describe([respond = std::move(respond)](std::string text) mutable {
      std::move(respond)({.body = std::move(text)});
    });
  });
}

void NodePages::add_metrics_route(const std::string& path, std::string (*render)(const NodeSample&),
                                  bool with_groups) {
  router_.add(path, [this, render, with_groups](const HttpRequest&, HttpServer::Respond respond) {
    if (!quorum_) return std::move(respond)(still_starting());
    sample(with_groups, [render, respond = std::move(respond)](const NodeSample& all) mutable {
      std::move(respond)({.content_type = kMetricsContentType, .body = render(all)});
    });
  });
}

Status NodePages::start(ListeningSocket socket) {
  RETURN_IF_ERROR(socket.listen());
  address_ = to_string(socket.local());
  server_ = std::make_unique<HttpServer>(
      loop_, std::move(socket), [this](const HttpRequest& request, HttpServer::Respond respond) {
        router_.handle(request, std::move(respond));
      });
  server_->start();
  loop_.start();
  return {};
}

void NodePages::show(ClusterMember& member, Loop& loop) {
  loop_.post([this, &member, &loop] { quorum_.emplace(Quorum{member, loop}); });
}

void NodePages::show(Service service) {
  loop_.post([this, service = std::move(service)]() mutable { service_ = std::move(service); });
}

void NodePages::stop() {
  if (server_) server_->stop();
  loop_.stop();
}

void NodePages::sample(bool with_groups, absl::AnyInvocable<void(NodeSample) &&> done) {
  std::vector<Loop*> from;
  std::vector<absl::AnyInvocable<NodeSample()>> questions;
  for (auto* each : service_.shards) {
    from.push_back(&each->loop());
    questions.push_back([with_groups, shard = &each->shard(), listener = service_.listener,
                         index = questions.size()] {
      NodeSample part;
      part.shards.push_back({shard->counters(),
                             shard->partition_stats(),
                             {},
                             listener->sample(index),
                             cpu_seconds_of_this_thread(),
                             shard->mirror_stats()});
      if (with_groups) part.shards.back().groups = shard->group_stats();
      return part;
    });
  }
  from.push_back(&quorum_->loop);
  questions.push_back([member = &quorum_->member] {
    NodeSample part;
    part.controller = member->sample();
    part.quorum = member->quorum_sample();
    return part;
  });
  gather<NodeSample>(loop_, from, std::move(questions),
                     [this, done = std::move(done)](std::vector<NodeSample> parts) mutable {
                       NodeSample all = std::move(parts.back());
                       parts.pop_back();
                       for (auto& each : parts) all.shards.push_back(std::move(each.shards[0]));
                       add_node(all);
                       std::move(done)(std::move(all));
                     });
}

void NodePages::add_node(NodeSample& sample) {
  sample.node_id = ground_.node_id;
  sample.now = {ground_.clock.now(), ground_.clock.wall_now()};
  sample.is_ready = ground_.readiness.is_ready();
  if (service_.listener != nullptr) sample.listener = service_.listener->stats();
  if (service_.directory != nullptr) {
    sample.writer = service_.directory->counters();
    sample.is_log_directory_offline = *service_.is_directory_offline;
    sample.read_throttle_time = service_.read_throttle->total_delay();
  }
  sample.peers = quorum_->member.peer_sample();
  if (sample.peers && service_.replication != nullptr)
    sample.replication = service_.replication->counters();
  if (const auto space = ground_.files.space(ground_.log_directory)) sample.disk = *space;
  for (const auto& each : ground_.tls) sample.certificates.push_back(each->expiry());
  sample.start_time_seconds = static_cast<double>(ground_.started.value()) / 1000;
  sample.disk_traffic = read_disk_traffic();
  sample.rates = load_.observe(sample);
  const Settings settings =
      controller::effective_settings(ground_.settings, *sample.controller.image, ground_.node_id);
  sample.disk_bytes_per_second_max = settings.get_long("millrace.capacity.disk.bytes.per.second");
  sample.network_bytes_per_second_max =
      settings.get_long("millrace.capacity.network.bytes.per.second");
}

void NodePages::describe(absl::AnyInvocable<void(std::string) &&> done) {
  std::vector<Loop*> from;
  std::vector<absl::AnyInvocable<std::string()>> questions;
  for (auto* each : service_.shards) {
    from.push_back(&each->loop());
    questions.push_back([shard = &each->shard()] { return shard->describe(); });
  }
  from.push_back(&quorum_->loop);
  questions.push_back([member = &quorum_->member] { return member->describe(); });
  gather<std::string>(loop_, from, std::move(questions),
                      [done = std::move(done)](std::vector<std::string> parts) mutable {
                        std::string text;
                        for (const auto& each : parts) text += each + "\n";
                        std::move(done)(std::move(text));
                      });
}

}  // namespace millrace::node
