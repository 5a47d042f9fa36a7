#include "tests/sim/cluster/broker_process.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"

namespace millrace::sim {
namespace {

using broker::ShardIndex;
using broker::ShardMessage;
using std::chrono::milliseconds;

constexpr Duration kTick = milliseconds(50);
constexpr Duration kHeartbeatInterval = milliseconds(500);
constexpr Duration kRegisterAgain = milliseconds(200);
constexpr Duration kCreateAgain = std::chrono::seconds(1);
/// The shards have received their first image after this time.
constexpr Duration kFirstImageTime = milliseconds(1);
/// Recovery reads what was written since the last checkpoint.
constexpr Duration kRecoveryMax = milliseconds(300);
/// A process whose log directory has failed exits within this time.
constexpr Duration kGivesUpMax = milliseconds(200);
/// How long a controlled shutdown waits for other brokers to take over the leaderships.
constexpr Duration kLeaveMax = std::chrono::seconds(5);
/// How long it then waits for the followers to catch up.
constexpr Duration kFollowersMax = std::chrono::seconds(2);

bool skips_leader_epoch(const controller::MetadataImage& before,
                        const controller::MetadataImage& after) {
  for (const auto* topic : before.topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const auto* now = after.partition({topic->id, PartitionIndex(static_cast<std::int32_t>(i))});
      if (now != nullptr &&
          now->leader_epoch.value() > topic->partitions[i].leader_epoch.value() + 1)
        return true;
    }
  }
  return false;
}

}  // namespace

BrokerProcess::BrokerProcess(Machine& machine, Random random, Surroundings around)
    : machine_(machine),
      life_(++machine.life),
      random_(random),
      around_(std::move(around)),
      incarnation_(Uuid::random(random_)),
      directory_(
          *machine.disk, random_.fork(),
          {machine.id, around_.cluster_id, machine.shards, &around_.settings, &machine.sync_max},
          {.post = [this](Duration delay, Scheduler::Task task) { post(delay, std::move(task)); },
           .deliver = [this](const auto& events) { deliver(events); },
           .now = [this] { return around_.scheduler.now(); }}),
      slow_disk_(milliseconds(around_.settings.get_long("millrace.slow.disk.threshold.ms")),
                 kHeartbeatInterval),
      monitor_(machine.id, incarnation_,
               [this](NodeId to, const node::PeerStatus& status) {
                 around_.network.send_status(machine_.id, incarnation_, to, status);
               }),
      lease_(monitor_, milliseconds(around_.settings.get_long("broker.session.timeout.ms"))) {
  post(hop(), [this] {
    tick();
    ask_to_register();
  });
}

BrokerProcess::~BrokerProcess() = default;

void BrokerProcess::post(MonotonicTime when, Scheduler::Task task) {
  around_.scheduler.at(when,
                       [this, alive = std::weak_ptr(alive_), task = std::move(task)]() mutable {
                         if (!alive.expired() && !has_ended_) run_or_hold(std::move(task));
                       });
}

/// While the process is paused, tasks are queued in order.
void BrokerProcess::run_or_hold(Scheduler::Task task) {
  if (around_.scheduler.now() >= machine_.paused_until && held_.empty()) return task();
  held_.push_back(std::move(task));
  if (held_.size() == 1) go_on_later();
}

void BrokerProcess::go_on_later() {
  around_.scheduler.at(machine_.paused_until, [this, alive = std::weak_ptr(alive_)] {
    if (alive.expired()) return;
    if (around_.scheduler.now() < machine_.paused_until) return go_on_later();
    for (auto& task : std::exchange(held_, {})) {
      if (!has_ended_) task();
    }
  });
}

void BrokerProcess::end(const std::string& why) {
  if (std::exchange(has_ended_, true)) return;
  around_.scheduler.after(Duration(0), [ended = around_.ended, id = machine_.id, life = life_,
                                        why] { ended(id, life, why); });
}

// --- Starting ---

void BrokerProcess::make_shards() {
  // On every third node, a fetch waits while another response is in memory.
  const auto record_memory =
      std::make_shared<MemoryBudget>(machine_.id.value() % 3 == 0 ? 1 : 1 << 30);
  // Every second node has blocks of one batch, and a cache for few of them.
  const bool is_small = machine_.id.value() % 2 == 0;
  broker::TierMemory tier_memory(is_small ? 1 << 20 : 16 << 20);
  tier_memory.object_bytes = is_small ? 1'000 : 20'000;
  tier_memory.checked_objects_max = is_small ? 8 : 200;
  if (is_small) tier_memory.blocks = std::make_shared<MemoryBudget>(20'000);
  for (std::size_t i = 0; i < machine_.shards; ++i) {
    broker::ShardConfig config;
    config.node_id = machine_.id;
    config.cluster_id = around_.cluster_id;
    config.shard_count = machine_.shards;
    config.settings = &around_.settings;
    config.log_directory = DirectoryActor::kPath;
    config.seed = random_.next();
    config.read_memory = &read_memory_;
    config.record_memory = record_memory;
    config.tier = tier_memory;
    config.recent_batch_bytes = is_small ? 3'000 : 100'000;
    Line& line = lines_.emplace_back();
    line.ports = make_ports(i);
    line.shard = std::make_unique<broker::Shard>(ShardIndex(static_cast<std::uint16_t>(i)), config,
                                                 *line.ports);
  }
}

std::unique_ptr<SimShardPorts> BrokerProcess::make_ports(std::size_t shard) {
  SimShardPorts::Callbacks callbacks;
  callbacks.post = [this](MonotonicTime when, Scheduler::Task task) {
    post(when, std::move(task));
  };
  callbacks.reply = [this](broker::RequestId request, broker::Reply response) {
    reply(request, std::move(response));
  };
  callbacks.send = [this, shard](ShardIndex to, ShardMessage message) {
    tell(to.value(), kFirstShard + shard, std::move(message));
  };
  callbacks.deliver = [this, shard](ShardMessage message) {
    lines_[shard].shard->on_message(around_.scheduler.clocks(), std::move(message));
  };
  callbacks.submit = [this, shard](std::uint64_t token, controller::Command command) {
    submit(std::move(command), [this, shard, token](controller::CommandResult result) {
      tell(shard, kMetadata,
           ShardMessage{broker::CommandDone{
               token, std::make_shared<const controller::CommandResult>(std::move(result))}});
    });
  };
  const SimShardPorts::Context context{.machine = machine_,
                                       .life = life_,
                                       .scheduler = around_.scheduler,
                                       .network = around_.network,
                                       .oracle = around_.oracle,
                                       .random = random_,
                                       .directory = directory_,
                                       .read_memory = read_memory_,
                                       .store_order = store_line_,
                                       .source = around_.source,
                                       .bucket = around_.bucket};
  return std::make_unique<SimShardPorts>(context, std::move(callbacks));
}

void BrokerProcess::ask_to_register() {
  controller::RegisterBroker registration;
  registration.cluster_id = Uuid::parse(around_.cluster_id).value();
  registration.broker.id = machine_.id;
  registration.broker.rack = fmt::format("az-{}", machine_.id.value() % 3);
  registration.broker.endpoints = {
      {"PLAINTEXT", fmt::format("node-{}.test", machine_.id.value()), 9092}};
  registration.broker.incarnation = incarnation_;
  registration.broker.directory = machine_.directory;
  registration.broker.versions = controller::kOwnVersions;
  submit({std::move(registration)},
         [this](const controller::CommandResult& result) { on_registered(result); });
}

void BrokerProcess::on_registered(const controller::CommandResult& result) {
  if (result.error) return post(kRegisterAgain, [this] { ask_to_register(); });
  begin_session(result.broker_epoch);
  post(Duration(random_.between(1'000'000, kRecoveryMax.count())), [this] { recover(); });
}

void BrokerProcess::recover() {
  auto opened = directory_.open(*machine_.image, around_.scheduler.clocks().wall);
  if (!opened) return end("cannot start: " + to_string(opened.error()));
  if (!directory_.lost().empty() && !machine_.is_harmed) {
    around_.oracle.violate(
        fmt::format("D1: nothing was done to the disk of node {}, and it lacks "
                    "what it had promised to keep: {}",
                    machine_.id.value(), directory_.loss()));
  }
  for (const auto& logs : *opened) {
    for (const auto& each : logs)
      around_.oracle.on_durable(machine_.id, each.id, each.log->durable_end());
  }
  make_shards();
  is_publishing_ = true;
  publish(std::move(*opened));
  post(kFirstImageTime, [this] { serve(); });
}

/// Called when every shard has an image.
void BrokerProcess::serve() {
  is_serving_ = true;
  around_.network.join(machine_.id, *this);
  session_->serve({directory_.lost().begin(), directory_.lost().end()});
}

/// The metadata now records this broker's lost replicas, so they may be rebuilt.
void BrokerProcess::on_unfenced() {
  is_unfenced_ = true;
  directory_.allow_rebuild();
  if (!directory_.lost().empty()) publish_with_new();
}

void BrokerProcess::begin_session(BrokerEpoch epoch) {
  session_ = std::make_unique<node::BrokerSession>(
      machine_.id, incarnation_, epoch, kHeartbeatInterval,
      node::BrokerSession::Exits{
          .submit =
              [this](controller::Command command, node::BrokerSession::Done done) {
                submit(std::move(command),
                       [done = std::move(done)](controller::CommandResult result) mutable {
                         std::move(done)(std::move(result));
                       });
              },
          .replaced = [this](const Error& error) { end("replaced: " + error.message); },
          .unfenced = [this] { on_unfenced(); },
          .may_stop = [this] { begin_to_close(); },
          .accepted =
              [this](MonotonicTime sent_at, Offset metadata_end) {
                lease_.on_heartbeat(sent_at, metadata_end);
                update_lease();
              }});
}

// --- Metadata ---

/// `done` is delayed until this broker's image contains the result of the command.
void BrokerProcess::submit(controller::Command command, MetadataQuorum::Done done) {
  const bool is_heartbeat = std::holds_alternative<controller::BrokerHeartbeat>(command.body);
  around_.quorum.submit(
      machine_.id, std::move(command),
      [this, alive = std::weak_ptr(alive_), done = std::move(done), is_heartbeat,
       asked_at = around_.scheduler.now()](auto result) mutable {
        if (alive.expired()) return;
        if (is_heartbeat && !result.error) slow_disk_.on_peer_time(result.peer_sync_time, asked_at);
        post(Duration(0), [this, result = std::move(result), done = std::move(done)]() mutable {
          when_known(std::move(result), std::move(done));
        });
      });
}

void BrokerProcess::when_known(controller::CommandResult result, MetadataQuorum::Done done) {
  const Offset end = result.metadata_end;
  until_known_.emplace(end, [result = std::move(result), done = std::move(done)]() mutable {
    done(std::move(result));
  });
  send_due();
}

void BrokerProcess::send_due() {
  while (!until_known_.empty() && until_known_.begin()->first <= machine_.image->end_offset()) {
    auto due = std::move(until_known_.extract(until_known_.begin()).mapped());
    due();
  }
}

/// Takes the next image or the newest: the real queue also skips images that no shard needs.
void BrokerProcess::take_image() {
  const auto& images = around_.quorum.images();
  const auto known = static_cast<std::size_t>(machine_.image->end_offset().value());
  if (known + 1 >= images.size() || !around_.quorum.reaches(machine_.id)) return;
  const bool takes_next =
      random_.chance(1, 2) ||
      (around_.sees_every_epoch && skips_leader_epoch(*machine_.image, *images.back()));
  machine_.image = takes_next ? images[known + 1] : images.back();
  monitor_.on_image(machine_.image, around_.scheduler.now());
  if (is_publishing_) publish_with_new();
  send_due();
  if (machine_.image != images.back()) post(hop(), [this] { take_image(); });
}

/// If the disk is full, the image is published anyway and the new logs are created later.
void BrokerProcess::publish_with_new() {
  if (directory_.is_leaving(*machine_.image, *published_)) {
    if (!std::exchange(waits_to_publish_, true)) {
      post(milliseconds(1), [this] {
        waits_to_publish_ = false;
        publish_with_new();
      });
    }
    return;
  }
  auto made = directory_.create_missing(*machine_.image, around_.scheduler.clocks().wall);
  if (!made && made.error().code != ErrorCode::kNoSpace)
    return end("cannot make a partition: " + to_string(made.error()));
  if (!made && !std::exchange(creates_again_, true)) {
    post(kCreateAgain, [this] {
      creates_again_ = false;
      publish_with_new();
    });
  }
  publish(made ? std::move(*made) : DirectoryActor::Logs(lines_.size()));
}

void BrokerProcess::publish(DirectoryActor::Logs logs) {
  published_ = machine_.image;
  around_.leases.on_published(machine_.id, *published_, around_.scheduler.now());
  for (std::size_t i = 0; i < lines_.size(); ++i)
    tell(i, kMetadata, ShardMessage{broker::MetadataPublished{machine_.image, std::move(logs[i])}});
}

// --- Time ---

void BrokerProcess::tick() {
  const auto now = around_.scheduler.clocks();
  take_image();
  if (is_serving_) {
    for (Line& line : lines_) line.shard->on_tick(now);
    open_streams();
    watch_disk(now.mono);
    monitor_.tick({around_.quorum.is_leaderless_voter(machine_.id, machine_.image->end_offset())},
                  now.mono);
    update_lease();
    session_->set_unreachable(lease_.unreachable_brokers());
  }
  if (session_ && !is_closing_) session_->tick(now.mono, machine_.image->end_offset());
  post(kTick - Duration(random_.between(0, 20'000'000)), [this] { tick(); });
}

void BrokerProcess::update_lease() {
  if (!is_publishing_) return;
  const auto lease =
      lease_.update(kSimulatedVoters, published_->end_offset(), around_.scheduler.now());
  for (std::size_t i = 0; lease && i < lines_.size(); ++i) tell(i, kMetadata, ShardMessage{*lease});
}

void BrokerProcess::on_status(NodeId from, IncarnationId incarnation,
                              const node::PeerStatus& status) {
  monitor_.on_status({from, DirectoryId()}, incarnation, status, around_.scheduler.now());
}

void BrokerProcess::watch_disk(MonotonicTime now) {
  const bool hang_has_changed = hung_disk_.observe(directory_.pending_operation(), now);
  const auto sync_time = std::max(directory_.sync_meter().sync_time(now), hung_disk_.overdue_age());
  if (slow_disk_.observe(sync_time, now) || hang_has_changed) {
    for (std::size_t i = 0; i < lines_.size(); ++i)
      tell(i, kMetadata,
           ShardMessage{broker::DiskSlowness{slow_disk_.reason(), hung_disk_.reason()}});
  }
  session_->set_disk(sync_time, slow_disk_.is_slow());
}

void BrokerProcess::open_streams() {
  const auto now = around_.scheduler.now();
  for (const auto& [id, broker] : machine_.image->brokers()) {
    if (id == machine_.id || next_attempt_[id] > now) continue;
    next_attempt_[id] = now + milliseconds(random_.between(50, 300));
    around_.network.connect(machine_.id, id);
  }
}

// --- Between the parts ---

void BrokerProcess::tell(std::size_t shard, std::size_t source, ShardMessage message) {
  Line& line = lines_[shard];
  post(line.from[source].arrival(around_.scheduler.now(), hop()),
       [this, &line, message = std::move(message)]() mutable {
         line.shard->on_message(around_.scheduler.clocks(), std::move(message));
       });
}

void BrokerProcess::on_stream(const ReplicaNetwork::End& end, std::uint64_t stream) {
  for (Line& line : lines_) {
    post(line.from[kNetwork].arrival(around_.scheduler.now(), hop()), [this, &line, end, stream] {
      line.ports->set_stream(end, stream);
      line.shard->on_message(
          around_.scheduler.clocks(),
          ShardMessage{broker::ReplicaStreamChanged{end.peer, end.is_leader, stream != 0}});
    });
  }
}

void BrokerProcess::on_message(NodeId from, broker::ReplicaMessage message) {
  const auto id = std::visit([](const auto& one) { return one.id; }, message);
  broker::ReplicaMessages messages{from, {}};
  messages.messages.push_back(std::move(message));
  tell(broker::shard_of(id, lines_.size()).value(), kNetwork, ShardMessage{std::move(messages)});
}

void BrokerProcess::note(const storage::WriterEvent& event) {
  if (const auto* durable = std::get_if<storage::LogDurable>(&event))
    around_.oracle.on_durable(machine_.id, durable->log.id, durable->end_offset);
  if (const auto* cut = std::get_if<storage::LogTruncated>(&event))
    around_.oracle.on_truncated(machine_.id, cut->log.id, cut->end_offset);
  if (const auto* fenced = std::get_if<storage::DirectoryFenced>(&event)) {
    post(Duration(random_.between(0, kGivesUpMax.count())),
         [this, why = to_string(fenced->error)] { end("its directory is out of use: " + why); });
  }
}

void BrokerProcess::deliver(const std::vector<storage::WriterEvent>& events) {
  std::vector<broker::WriterReport> reports(lines_.size());
  for (const auto& event : events) {
    note(event);
    for (std::size_t i = 0; i < lines_.size(); ++i) {
      const bool is_for_it = std::visit(
          [&](const auto& one) {
            if constexpr (requires { one.log.id; }) {
              return broker::shard_of(one.log.id, lines_.size()).value() == i;
            } else {
              return true;
            }
          },
          event);
      if (is_for_it) reports[i].events.push_back(event);
    }
  }
  for (std::size_t i = 0; i < lines_.size(); ++i) {
    if (!reports[i].events.empty()) tell(i, kWriter, ShardMessage{std::move(reports[i])});
  }
}

// --- Clients ---

broker::ConnectionId BrokerProcess::connect(std::weak_ptr<Client> client) {
  const broker::ConnectionId id(++last_connection_);
  if (is_closing_) return id;  // its requests get no response
  Connection connection{random_.below(lines_.size()), {}, std::move(client)};
  connection.context.listener = "PLAINTEXT";
  connection.context.client_host = "127.0.0.1";
  connections_.emplace(id, std::move(connection));
  return id;
}

void BrokerProcess::on_request(broker::ConnectionId connection, std::uint64_t sequence,
                               SharedBytes frame) {
  const auto found = connections_.find(connection);
  if (found == connections_.end()) return;
  lines_[found->second.shard].shard->on_request(around_.scheduler.clocks(), {connection, sequence},
                                                found->second.context, std::move(frame));
}

void BrokerProcess::reply(broker::RequestId request, broker::Reply response) {
  const auto found = connections_.find(request.connection);
  if (found == connections_.end()) return;
  if (const auto client = found->second.client.lock())
    client->on_reply(request.sequence, std::move(response));
}

void BrokerProcess::on_closed(broker::ConnectionId connection) {
  const auto found = connections_.extract(connection);
  if (found.empty()) return;
  lines_[found.mapped().shard].shard->on_connection_closed(around_.scheduler.clocks(), connection);
}

void BrokerProcess::reset_connections() {
  for (const auto& [id, connection] : std::exchange(connections_, {})) {
    if (const auto client = connection.client.lock()) client->on_reset();
  }
}

// --- Stopping ---

void BrokerProcess::leave() {
  if (!is_serving_) return end("stopped before it was ready");
  is_leaving_ = true;
  session_->leave();
  post(kLeaveMax, [this] { begin_to_close(); });
}

/// Stops accepting requests.
void BrokerProcess::begin_to_close() {
  if (std::exchange(is_closing_, true)) return;
  reset_connections();
  close_when_copied(around_.scheduler.now() + kFollowersMax);
}

void BrokerProcess::close_when_copied(MonotonicTime deadline) {
  const bool awaits = std::any_of(lines_.begin(), lines_.end(),
                                  [](const Line& line) { return line.shard->awaits_followers(); });
  if (awaits && around_.scheduler.now() < deadline)
    return post(milliseconds(5), [this, deadline] { close_when_copied(deadline); });
  for (Line& line : lines_) line.shard->close(around_.scheduler.clocks());
  post(milliseconds(1), [this] { end_when_idle(); });
}

void BrokerProcess::end_when_idle() {
  if (directory_.is_fenced()) return end("stopped, with its directory out of use");
  if (!directory_.is_idle()) return post(milliseconds(1), [this] { end_when_idle(); });
  const auto marked = directory_.mark_clean();
  end(marked ? "stopped" : "stopped, and cannot say so: " + to_string(marked.error()));
}

std::vector<broker::PartitionStats> BrokerProcess::partition_stats() const {
  std::vector<broker::PartitionStats> all;
  if (!is_serving_) return all;
  for (const Line& line : lines_) {
    auto stats = line.shard->partition_stats();
    all.insert(all.end(), stats.begin(), stats.end());
  }
  return all;
}

std::vector<broker::MirrorStats> BrokerProcess::mirror_stats() const {
  std::vector<broker::MirrorStats> all;
  for (const Line& line : lines_) {
    for (broker::MirrorStats& stats : line.shard->mirror_stats()) all.push_back(std::move(stats));
  }
  return all;
}

std::string BrokerProcess::describe() const {
  std::string text;
  for (const Line& line : lines_) text += line.shard->describe() + "\n";
  return text;
}

}  // namespace millrace::sim
