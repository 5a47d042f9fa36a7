#include "node/assembly/node.h"

#include <fmt/format.h>

#include "base/memory_needs.h"
#include "node/assembly/client_service.h"
#include "node/assembly/cluster_member.h"
#include "node/assembly/drain.h"
#include "node/assembly/foundation.h"
#include "node/assembly/node_pages.h"
#include "node/assembly/service_manager.h"
#include "node/config/descriptors.h"
#include "node/disk/watched_file_system.h"
#include "node/loops/system_clock.h"
#include "node/loops/threads.h"
#include "node/memory/allocator.h"
#include "node/partitions/open_directory.h"
#include "node/tls/listener_tls.h"
#include "node/writer/run_all.h"
#include "storage/posix/posix_file_system.h"
#include "storage/writer/space_reserve.h"

namespace millrace::node {
namespace {

/// Recovery says how far it is this often.
constexpr auto kProgressInterval = std::chrono::seconds(2);

/// Four times what a connection may hold outside the budgets.
constexpr std::uint64_t kMemoryBytesPerConnection = 4 * FrameReader::kUnreservedBytes;

constexpr const char* kRecovery = "partitions";
constexpr const char* kRegistration = "registration";
constexpr const char* kStopping = "stop";

/// What a start cannot do on a full disk it does with the space that the last life has kept for it.
template <class Step>
auto with_reserve(storage::FileSystem& files, const std::string& directory, Step step) {
  auto done = step();
  if (done || done.error().code != ErrorCode::kNoSpace) return done;
  if (!storage::release_space(files, directory)) return done;
  log_warn("no space left on the disk: startup continues with the space reserved for it",
           {{"directory", directory}});
  return step();
}

}  // namespace

/// The members are in the order of their making; the threads among them are ended by stop(), not by
/// destructors.
struct Node::Impl {
  Impl(NodeConfig from, StopSignal& signal) : config(std::move(from)), stop_signal(signal) {}

  Status open_environment();
  Status open_directory();
  Status open_member();
  [[nodiscard]] Status check_metadata_end() const;
  Status serve_pages();
  Status join();
  Status recover();
  Status serve();
  void report_ready();
  bool stop();
  void stop_threads();
  void report_progress(std::size_t done, std::size_t all);

  const NodeConfig config;
  StopSignal& stop_signal;
  const ServiceManager service_manager = service_manager_of_process();
  const SystemClock clock;
  const MonotonicTime started = clock.now();
  const TimestampMs started_wall = clock.wall_now();
  Random random{random_seed()};
  Readiness readiness;

  Sockets sockets;
  DescriptorShares descriptors;
  DiskOperations disk_operations{clock};
  std::unique_ptr<storage::FileSystem> files;
  std::unique_ptr<IoPool> pool;
  Loop metadata_loop{"metadata"};

  std::unique_ptr<TlsRefresh> tls_refresh;  // null where no listener has TLS
  std::unique_ptr<PartitionStore> store;    // until the service takes it over
  std::string cluster_id;
  DirectoryId directory_id;
  std::unique_ptr<ClusterMember> member;
  std::unique_ptr<NodePages> pages;  // may hold calls of other nodes, which have to end before gRPC
  controller::ImagePtr first_image;  // by which partitions are recovered
  LogsByShard first_logs;
  std::size_t log_count = 0;
  std::vector<TopicPartitionId> incomplete;  // see PartitionStore::Opened
  std::unique_ptr<ClientService> service;
  MonotonicTime last_progress = started;
  bool stopped = false;
};

Status Node::Impl::open_environment() {
  readiness.set_waiting(kRegistration, "the node is starting");
  const auto limit = raise_descriptor_limit();
  RETURN_IF_ERROR(check_descriptors(limit));
  descriptors = share_descriptors(limit);
  descriptors.connections =
      std::min(descriptors.connections, config.memory_bytes / kMemoryBytesPerConnection);
  ASSIGN_OR_RETURN(sockets, open_sockets(config));
  if (!sockets.tls.empty()) tls_refresh = std::make_unique<TlsRefresh>(sockets.tls);
  pool = std::make_unique<IoPool>("io", config.io_threads);
  const auto in_background = [&pool = *pool](Task task) { pool.post_background(std::move(task)); };
  files = watch_file_system(storage::make_posix_file_system(descriptors.files, in_background),
                            disk_operations);
  return {};
}

/// Metadata that ends before what the directory has already carried out is not this directory's:
/// its topics would look deleted, and a vote that was given may be forgotten.
Status Node::Impl::check_metadata_end() const {
  if (member->log_end().value() > store->directory().materialised_offset()) return {};
  return fail(
      ErrorCode::kCorrupt,
      fmt::format("the metadata in {0}/__cluster_metadata-0 ends at offset {1}, but {0} was "
                  "used up to offset {2}: metadata is missing; put that directory back as it was "
                  "at the node's last stop",
                  config.data_directory, member->log_end().value(),
                  store->directory().materialised_offset()));
}

Status Node::Impl::open_directory() {
  ASSIGN_OR_RETURN(auto opened, with_reserve(*files, config.data_directory, [&] {
                     return open_or_form(*files, config.data_directory, config.node_id,
                                         !config.quorum.is_configured(), random, clock.wall_now(),
                                         run_all_on(*pool));
                   }));
  if (opened->journal_damage()) {
    log_error(
        "the journal is damaged: records of the last moments may be missing; replicated "
        "partitions get them from other nodes",
        {{"what", *opened->journal_damage()}});
  }
  for (const auto& path : opened->unreadable())
    log_error("a file that names its partition cannot be read", {{"file", path}});
  cluster_id = opened->identity().cluster_id;
  directory_id = opened->identity().directory_id;
  store = std::make_unique<PartitionStore>(
      *files, std::move(opened), clock, *pool,
      PartitionStore::Options{config.node_id, config.loops, &config.settings,
                              config.journal_bytes});
  return with_reserve(*files, config.data_directory, [this] { return open_member(); });
}

Status Node::Impl::open_member() {
  ClusterMember::Options options;
  options.node_id = config.node_id;
  ASSIGN_OR_RETURN(options.cluster_id, ClusterId::parse(cluster_id));
  options.directory_id = directory_id;
  options.incarnation = IncarnationId(Uuid::random(random));
  options.rack = config.settings.text("broker.rack");
  options.quorum = config.quorum;
  if (auto& listener = options.quorum.listener; listener && listener->advertised.host.empty())
    listener->advertised.host = default_advertised_host();
  options.advertised = sockets.advertised;
  options.settings = &config.settings;
  options.seed = random.next();
  ASSIGN_OR_RETURN(member, ClusterMember::open(*files, config.data_directory, metadata_loop, clock,
                                               readiness, stop_signal, std::move(options)));
  return check_metadata_end();
}

/// From here on /readyz says what the node is waiting for.
Status Node::Impl::serve_pages() {
  pages = std::make_unique<NodePages>(
      NodePages::Ground{readiness, *files, started_wall, sockets.tls, config, clock, *pool});
  return pages->start(std::move(sockets.http), sockets.http_tls);
}

/// The new incarnation; it leads nothing until it is unfenced. From here on the quorum's log and
/// recovery write, on a full disk into the space that was kept for them.
Status Node::Impl::join() {
  RETURN_IF_ERROR(store->release_reserve());
  metadata_loop.start([] { raise_priority_of_this_thread(); });
  RETURN_IF_ERROR(member->start());
  pages->show(*member, metadata_loop);
  service_manager.status(
      "waiting for the metadata quorum" +
      (config.http ? fmt::format("; http://{}/readyz has details", pages->address()) : ""));
  ASSIGN_OR_RETURN(first_image, member->join());
  return {};
}

void Node::Impl::report_progress(std::size_t done, std::size_t all) {
  readiness.set_waiting(kRecovery, fmt::format("{} of {} recovered", done, all));
  if (clock.now() - last_progress < kProgressInterval) return;
  last_progress = clock.now();
  log_info("recovering partitions", {{"done", done}, {"all", all}});
  service_manager.status(fmt::format("recovering partitions: {} of {}", done, all));
}

Status Node::Impl::recover() {
  RETURN_IF_ERROR(store->expect_all(*first_image));
  ASSIGN_OR_RETURN(auto opened,
                   store->open_all(*first_image, [this](std::size_t done, std::size_t all) {
                     report_progress(done, all);
                   }));
  // The replay has read the whole journal into this thread's arena, which no later work reuses.
  return_freed_memory();
  log_count = opened.log_count;
  if (config.memory_bytes < needed_memory_bytes(log_count)) {
    log_warn(
        "millrace.memory.bytes is too small for this node's replicas, so the node may exceed it; "
        "give it more memory, or move replicas away",
        {{"replicas", log_count},
         {"limit", config.memory_bytes},
         {"needed", needed_memory_bytes(log_count)}});
  }
  incomplete = std::move(opened.incomplete);
  readiness.set_done(kRecovery);
  service = std::make_unique<ClientService>(
      ClientService::Surroundings{config, clock, *files, disk_operations, *pool, readiness},
      ClientService::Options{cluster_id, descriptors.connections, random.next(), sockets.tls},
      *member, std::move(store), std::move(opened.writer));
  first_logs = std::move(opened.logs);
  return {};
}

/// Clients come when this node has what it leads: until then the others of the cluster serve them.
Status Node::Impl::serve() {
  for (auto& each : sockets.clients) RETURN_IF_ERROR(each.socket.listen());
  service->start(std::exchange(first_image, nullptr), std::exchange(first_logs, {}));
  member->start_publishing(service->publish_exits(metadata_loop), service->disk_monitor_context());
  const bool has_losses = !incomplete.empty();
  RETURN_IF_ERROR(member->serve(std::move(incomplete)));
  if (has_losses) {
    service->allow_rebuild();
    member->create_again();
  }
  service->accept(std::move(sockets.clients));
  pages->show(service->parts());
  readiness.set_done(kRegistration);
  return {};
}

void Node::Impl::report_ready() {
  std::string kafka;
  for (const auto& each : sockets.advertised) {
    kafka +=
        fmt::format("{}{}://{}:{}", kafka.empty() ? "" : ",", each.listener, each.host, each.port);
  }
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(clock.now() - started);
  log_info("ready", {{"node", config.node_id.value()},
                     {"kafka", kafka},
                     {"http", config.http ? pages->address() : "none"},
                     {"cluster", cluster_id},
                     {"directory", config.data_directory},
                     {"partitions", log_count},
                     {"loops", config.loops},
                     {"memory_bytes", config.memory_bytes},
                     {"took_ms", took.count()}});
  service_manager.ready();
}

bool Node::Impl::stop() {
  if (std::exchange(stopped, true)) return true;
  readiness.set_waiting(kStopping, "the node is stopping");
  service_manager.stopping();
  Status finished;
  if (service && service->has_started()) {
    log_info("stopping", {{"connections", service->connections()}});
    if (member->leave()) service->redirect_clients();
    service->close();
    drain(metadata_loop);
    finished = service->finish();
  }
  stop_threads();
  if (!finished) log_error("the next start has to recover", {{"reason", finished.error().message}});
  return finished.has_value();
}

void Node::Impl::stop_threads() {
  tls_refresh.reset();
  if (pages) pages->stop();
  if (member) member->stop_peers();
  metadata_loop.stop();
  if (member) member->stop_disk();
  if (service) service->stop_loops();
  if (pool) pool->stop();
}

Node::Node(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Node::~Node() {
  if (impl_) stop();
}

bool Node::stop() {
  return impl_->stop();
}

Result<std::unique_ptr<Node>> Node::start(NodeConfig config, StopSignal& stop) {
  const auto files = storage::make_posix_file_system();
  config.data_directory = storage::configured_directory(*files, config.data_directory);
  keep_recorded_id(*files, config);
  std::unique_ptr<Node> node(new Node(std::make_unique<Impl>(std::move(config), stop)));
  auto& impl = *node->impl_;
  RETURN_IF_ERROR(impl.open_environment());
  RETURN_IF_ERROR(impl.open_directory());
  RETURN_IF_ERROR(impl.serve_pages());
  RETURN_IF_ERROR(impl.join());
  RETURN_IF_ERROR(impl.recover());
  RETURN_IF_ERROR(impl.serve());
  impl.report_ready();
  return node;
}

}  // namespace millrace::node
