#include "node/assembly/node_pages.h"

#include "controller/metadata/effective_settings.h"
#include "node/assembly/gather.h"
#include "node/loops/threads.h"
#include "node/tls/listener_tls.h"

namespace millrace::node {

NodePages::NodePages(Ground ground) : ground_(std::move(ground)), pages_(ground_.readiness) {}

Status NodePages::start(ListeningSocket socket) {
  RETURN_IF_ERROR(socket.listen());
  address_ = to_string(socket.local());
  server_ = std::make_unique<HttpServer>(
      loop_, std::move(socket), [this](const std::string& path, HttpServer::Respond respond) {
        pages_.handle(path, std::move(respond));
      });
  server_->start();
  loop_.start();
  return {};
}

void NodePages::show(ClusterMember& member, Loop& loop) {
  loop_.post([this, &member, &loop] {
    quorum_.emplace(Quorum{member, loop});
    pages_.set_sources(
        {.sample = [this](bool with_groups, auto done) { sample(with_groups, std::move(done)); },
         .describe = [this](auto done) { describe(std::move(done)); }});
  });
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
                             cpu_seconds_of_this_thread()});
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
