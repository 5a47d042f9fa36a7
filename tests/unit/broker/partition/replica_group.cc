#include "tests/unit/broker/partition/replica_group.h"

#include <algorithm>

#include "proto/kafka/records/batch_builder.h"
#include "storage/journal_redo.h"
#include "storage/recovery.h"
#include "tests/support/file_changes.h"
#include "tests/support/shard_messages.h"

namespace millrace::broker {

using sim::SimFileSystem;

namespace {

constexpr const char* kRoot = "/d";
constexpr const char* kDirectory = "/d/t-0";
constexpr std::uint64_t kJournalBytes = 4 << 20;
constexpr ShardIndex kShard{0};

template <class T>
void must(const T& result) {
  CHECK_MSG(result.has_value(), to_string(result.error()));
}

std::unique_ptr<SimFileSystem> new_disk(NodeId node) {
  auto disk =
      std::make_unique<SimFileSystem>(static_cast<std::uint64_t>(node.value()), sim::DiskFaults());
  for (const char* directory : {kRoot, kDirectory}) must(disk->create_directory(directory));
  for (const char* directory : {"/", kRoot}) must(disk->sync_directory(directory));
  return disk;
}

void run_all(std::vector<Task> tasks) {
  for (Task& task : tasks) std::move(task)();
}

}  // namespace

ReplicaGroup::ReplicaGroup(std::int32_t nodes, std::int32_t min_isr,
                           const storage::LogConfig& config)
    : config_(config) {
  for (std::int32_t i = 1; i <= nodes; ++i) {
    role.replicas.emplace_back(i);
    nodes_[NodeId(i)].disk = new_disk(NodeId(i));
  }
  role.isr = role.replicas;
  role.leader = NodeId(1);
  role.leader_epoch = LeaderEpoch(1);
  role.min_insync_replicas = min_isr;
  for (const NodeId node : role.replicas) start(node);
  settle();
}

std::unique_ptr<storage::Log> ReplicaGroup::open_log(Node& node) {
  const auto journal = storage::read_journal(*node.disk, kRoot);
  must(journal);
  must(storage::redo_journal(*node.disk, journal->records, {{id(), kDirectory}}));
  storage::RecoveryInput input;
  input.id = id();
  input.directory = kDirectory;
  input.config = config_;
  input.now = now_.wall;
  input.recorded_end = node.recorded_end;
  input.log_start = node.log_start;
  auto state = storage::recover_log(*node.disk, input);
  must(state);
  return std::make_unique<storage::Log>(std::move(*state), config_);
}

void ReplicaGroup::start(NodeId id) {
  Node& node = nodes_.at(id);
  node.epoch = BrokerEpoch(++last_epoch_);
  node.output = std::make_unique<ShardOutput>();
  node.host = std::make_unique<PartitionHost>(kShard, id, 1, *node.output, memory_,
                                              std::chrono::seconds(5));
  node.host->set_limits(std::chrono::seconds(30), {}, {.bytes_per_second = 1e8});
  node.host->set_supports_scrub_requests(true);
  auto log = open_log(node);
  auto journal = storage::Journal::create(*node.disk, kRoot, kJournalBytes);
  must(journal);
  node.writer = std::make_unique<storage::DirectoryWriter>(*node.disk, kRoot, std::move(*journal));
  node.writer->add_log({ReplicaGroup::id(), "t", kDirectory, log->durable_end(), log->log_start()});
  std::vector<OpenedLog> opened;
  opened.push_back({ReplicaGroup::id(), "t", std::move(log)});
  publish_to(id, std::move(opened));
  tell_streams(id);
  publish();
}

void ReplicaGroup::stop(NodeId id, bool power_cut) {
  Node& node = nodes_.at(id);
  const storage::Log& log = *replica(id).log;
  node.recorded_end = log.durable_end();
  node.log_start = log.log_start();
  node.host.reset();
  node.writer.reset();
  node.cold_jobs.clear();
  if (power_cut) {
    node.disk->power_cut();
  } else {
    node.disk->end_process();
  }
  std::erase_if(under_way_, [&](const UnderWay& one) { return one.from == id || one.to == id; });
  tell_streams(id);
}

void ReplicaGroup::lose_disk(NodeId id) {
  Node& node = nodes_.at(id);
  node.disk = new_disk(id);
  node.recorded_end.reset();
  node.log_start.reset();
}

bool ReplicaGroup::is_connected(NodeId a, NodeId b) const {
  return nodes_.at(a).host && nodes_.at(b).host && !cut_.contains(std::minmax(a, b));
}

/// Reports the current state of the streams between `id` and the other nodes to both ends.
void ReplicaGroup::tell_streams(NodeId id) {
  for (auto& [other, node] : nodes_) {
    if (other == id) continue;
    const bool is_there = is_connected(id, other);
    for (const bool is_leader : {true, false}) {
      if (node.host) node.host->on_stream({id, is_leader, is_there});
      if (nodes_.at(id).host) nodes_.at(id).host->on_stream({other, is_leader, is_there});
    }
  }
}

void ReplicaGroup::set_lease(NodeId node, const LeaseState& lease) {
  nodes_.at(node).host->begin(now_);
  nodes_.at(node).host->set_lease(lease);
  settle();
}

void ReplicaGroup::set_disk_slow(NodeId node, bool is_slow, bool is_stepping_down) {
  nodes_.at(node).host->begin(now_);
  nodes_.at(node).host->set_disk_slow(is_slow, is_stepping_down);
  settle();
}

void ReplicaGroup::set_connected(NodeId a, NodeId b, bool is_connected) {
  if (is_connected) {
    cut_.erase(std::minmax(a, b));
  } else {
    cut_.insert(std::minmax(a, b));
  }
  std::erase_if(under_way_, [&](const UnderWay& one) {
    return std::minmax(one.from, one.to) == std::minmax(a, b);
  });
  tell_streams(a);
}

void ReplicaGroup::publish_to(NodeId id, std::vector<OpenedLog> opened, bool is_made) {
  BrokerStates brokers;
  for (const auto& [other, node] : nodes_) brokers[other] = {node.epoch, node.host == nullptr};
  Node& node = nodes_.at(id);
  node.host->begin(now_);
  std::vector<HostedPartition> assigned;
  if (contains(role.replicas, id))
    assigned.push_back({ReplicaGroup::id(), "t", role, config_, is_made});
  node.host->on_metadata({assigned}, std::move(opened), std::move(brokers),
                         [this](const TopicPartitionId&) { return role; });
}

void ReplicaGroup::publish() {
  for (const auto& [id, node] : nodes_) {
    if (node.host) publish_to(id, {});
  }
}

void ReplicaGroup::elect(NodeId leader) {
  std::erase_if(role.isr, [&](NodeId node) { return !nodes_.at(node).host; });
  role.leader = leader;
  role.leader_epoch = LeaderEpoch(role.leader_epoch.value() + 1);
  role.partition_epoch = PartitionEpoch(role.partition_epoch.value() + 1);
  publish();
}

std::uint64_t ReplicaGroup::append(const std::string& value, std::int16_t acks, int records) {
  return append_at(role.leader, value, acks, records);
}

std::uint64_t ReplicaGroup::append_at(NodeId node, const std::string& value, std::int16_t acks,
                                      int records) {
  kafka::BatchBuilder builder{kafka::BatchOptions()};
  for (int i = 0; i < records; ++i) builder.add(now_.wall, std::nullopt, as_bytes(value));
  return append_batch(node, builder.build(), acks);
}

std::uint64_t ReplicaGroup::append_batch(NodeId node, const SharedBytes& bytes, std::int16_t acks,
                                         AppendRequest ask) {
  const auto header = kafka::parse_batch_header(bytes.view());
  must(header);
  ask.reply_to = {kShard, ++last_token_};
  ask.id = id();
  ask.batch = {*header, bytes};
  ask.acks = acks;
  ask.conditions = conditions;
  ask.deadline = now_.mono + std::chrono::seconds(30);
  nodes_.at(node).host->begin(now_);
  nodes_.at(node).host->on_message(std::move(ask));
  return last_token_;
}

std::uint64_t ReplicaGroup::delete_records(Offset offset) {
  nodes_.at(role.leader).host->begin(now_);
  nodes_.at(role.leader)
      .host->on_message(AdvanceLogStartRequest{
          {kShard, ++last_token_}, 0, id(), offset, now_.mono + std::chrono::seconds(30)});
  return last_token_;
}

void ReplicaGroup::fetch(Offset from, NodeId node) {
  Node& asked = nodes_.at(node == kNoNode ? role.leader : node);
  ShardFetchRequest ask;
  ask.reply_to = {kShard, ++last_token_};
  ask.max_bytes = 1 << 20;
  ask.first_batch_bytes_max = 1 << 20;
  PartitionFetch& part = ask.parts.emplace_back();
  part.id = id();
  part.offset = from;
  part.max_bytes = 1 << 20;
  ask.from_follower = node != kNoNode;
  asked.host->begin(now_);
  asked.host->on_message(std::move(ask));
}

void ReplicaGroup::evict_corrupt_replica(NodeId id) {
  damaged.push_back(id);
  const NodeId other = role.isr.front() == id ? role.isr.at(1) : role.isr.front();
  if (static_cast<std::int32_t>(role.isr.size()) > std::max(2, role.min_insync_replicas))
    std::erase(role.isr, id);
  elect(id == role.leader ? other : role.leader);
}

void ReplicaGroup::carry_out(const controller::AlterPartitions& command) {
  controller::CommandResult result;
  for (const auto& change : command.changes) {
    const bool is_current = change.partition_epoch == role.partition_epoch && accepts_isr;
    result.isr_outcomes.push_back(
        {is_current ? std::optional<Error>()
                    : Error{ErrorCode::kInvalidRequest, "another partition epoch"}});
    if (!is_current) continue;
    role.isr.clear();
    for (const auto& member : change.isr) role.isr.push_back(member.id);
    role.partition_epoch = PartitionEpoch(role.partition_epoch.value() + 1);
    publish();
  }
  nodes_.at(command.broker).host->on_isr_done(result);
}

bool ReplicaGroup::run_disk(NodeId id) {
  Node& node = nodes_.at(id);
  if (slow_disks.contains(id)) return false;
  if (auto round = node.writer->start_round()) {
    round->run(run_all);
    node.writer->finish_round(std::move(round));
    sim::apply_file_changes(*node.writer);
  }
  WriterReport report{node.writer->take_events()};
  if (report.events.empty()) return false;
  node.host->on_message(std::move(report));
  return true;
}

bool ReplicaGroup::run(NodeId id) {
  Node& node = nodes_.at(id);
  if (!node.host) return false;
  node.host->begin(now_);
  node.host->finish_event();
  ShardOutput outbox = std::exchange(*node.output, {});
  const bool has_worked = !outbox.writes.empty() || !outbox.cold_jobs.empty() ||
                          !outbox.replica_messages.empty() || !outbox.commands.empty();
  for (auto& op : outbox.writes) node.writer->submit(std::move(op));
  for (auto& [shard, message] : outbox.messages) {
    if (auto* answer = body_if<AppendResponse>(message)) answers[answer->token] = *answer;
    if (auto* answer = body_if<AdvanceLogStartResponse>(message))
      deletions[answer->token] = *answer;
    if (auto* answer = body_if<ShardFetchResponse>(message)) {
      for (const auto& part : answer->parts) fetched.push_back(part);
    }
  }
  for (auto& [to, message] : outbox.replica_messages) {
    if (is_connected(id, to) && on_message(id, to, message))
      under_way_.push_back({id, to, std::move(message)});
  }
  bool is_corrupt = false;
  for (const ShardReport& report : outbox.reports) {
    if (const auto* const why = std::get_if<InconsistentMessage>(&report)) refused.push_back(*why);
    is_corrupt = is_corrupt || std::holds_alternative<CorruptReplica>(report);
  }
  for (auto& job : outbox.cold_jobs) node.cold_jobs.push_back(std::move(job));
  const bool reads = !node.cold_jobs.empty() && !hung_reads.contains(id);
  for (const auto& job : reads ? std::exchange(node.cold_jobs, {}) : std::vector<ColdJob>())
    node.host->on_message(run_cold(*node.disk, job, memory_));
  for (const auto& [token, request] : outbox.commands) {
    const auto& command = std::get<controller::Command>(request).body;
    if (const auto* change = std::get_if<controller::AlterPartitions>(&command)) carry_out(*change);
  }
  if (is_corrupt) evict_corrupt_replica(id);
  return run_disk(id) || has_worked || reads;
}

void ReplicaGroup::settle() {
  for (bool has_worked = true; has_worked;) {
    has_worked = false;
    for (UnderWay& one : std::exchange(under_way_, {})) {
      if (slow_links.contains(one.to)) {
        under_way_.push_back(std::move(one));
        continue;
      }
      has_worked = true;
      Node& node = nodes_.at(one.to);
      node.host->begin(now_);
      ReplicaMessages received{one.from, {}};
      received.messages.push_back(std::move(one.message));
      node.host->on_replicas(received);
    }
    for (const auto& [id, node] : nodes_) has_worked = run(id) || has_worked;
  }
}

void ReplicaGroup::pass(std::chrono::milliseconds time) {
  constexpr std::chrono::milliseconds kTick{50};
  for (auto left = time; left.count() > 0; left -= kTick) {
    now_.mono += kTick;
    now_.wall = now_.wall + kTick.count();
    for (auto& [id, node] : nodes_) {
      if (!node.host) continue;
      node.host->begin(now_);
      node.host->on_tick();
    }
    settle();
  }
}

Partition& ReplicaGroup::partition(NodeId node) const {
  return *nodes_.at(node).host->partitions().at(id());
}

bool ReplicaGroup::has_replica(NodeId node) const {
  return nodes_.at(node).host->partitions().contains(id());
}

std::string ReplicaGroup::values(NodeId id) {
  storage::Log& log = *replica(id).log;
  std::string values;
  for (Offset from = log.log_start();;) {
    const auto plan = log.plan_read(from, log.written_end(), 1);
    must(plan);
    if (!*plan) return values;
    const auto read = storage::read_now(*nodes_.at(id).disk, **plan);
    must(read);
    const auto bytes = read->bytes.flatten();
    // One record: its value ends before the header count, the last byte.
    values += static_cast<char>(bytes.at(bytes.size() - 2));
    from = read->next;
  }
}

}  // namespace millrace::broker
