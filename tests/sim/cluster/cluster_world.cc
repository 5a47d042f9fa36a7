#include "tests/sim/cluster/cluster_world.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "broker/coordination/coordinator_topics.h"
#include "broker/topic_traits.h"
#include "controller/metadata/reassignment.h"
#include "storage/log_directory.h"
#include "tests/sim/cluster/zone_scenario.h"

namespace millrace::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* kTopic = "t";
constexpr std::int16_t kReplicas = 3;
constexpr int kMembers = 3;
constexpr std::int32_t kGroupPartitions = 4;
/// Without faults, the members have all partitions assigned within this time.
constexpr Duration kSettleTime = seconds(30);
/// A cluster of healthy brokers forms within this.
constexpr Duration kFormTime = seconds(30);
/// After the last fault, each partition accepts writes again within this time.
constexpr Duration kWritesAgain = seconds(30);
constexpr std::uint64_t kWritesWanted = 3;
/// Without faults, the clients have sent and read everything within this time.
constexpr Duration kCatchUpTime = seconds(60);
/// Every run acknowledges at least this many records, and has a leader change.
constexpr std::uint64_t kAckedRecordsMin = 1'000;
constexpr Duration kEnoughTime = seconds(300);
constexpr Duration kCompareInterval = seconds(2);
/// run_until() checks its condition once in this many events.
constexpr int kEventsPerLook = 64;

Settings broker_settings(Scenario scenario) {
  Settings settings;
  // Most of the other faults are shorter than the default session.
  if (scenario != Scenario::kZones) CHECK(settings.set("broker.session.timeout.ms", "3000"));
  for (const auto& [name, value] :
       {std::pair("offsets.topic.num.partitions", "1"),
        std::pair("offsets.topic.segment.bytes", "5000"),
        std::pair("transaction.state.log.num.partitions", "1"),
        std::pair("transaction.state.log.segment.bytes", "5000"),
        std::pair("share.coordinator.state.topic.num.partitions", "2"),
        std::pair("share.coordinator.state.topic.segment.bytes", "20000"),
        std::pair("log.cleaner.backoff.ms", "200"),
        std::pair("millrace.scrub.interval.ms", "16000"),
        std::pair("log.cleaner.min.cleanable.ratio", "0.1"),
        std::pair("log.cleaner.delete.retention.ms", "1500"),
        std::pair("group.consumer.heartbeat.interval.ms", "300"),
        std::pair("group.consumer.assignment.interval.ms", "200"),
        std::pair("group.min.session.timeout.ms", "1000")})
    CHECK(settings.set(name, value));
  CHECK(settings.set("group.consumer.session.timeout.ms", std::to_string(MixedMember::kSessionMs)));
  return settings;
}

}  // namespace

ClusterWorld::ClusterWorld(std::uint64_t seed, const TroubleNames& without, Scenario scenario,
                           ClusterOracle::OnViolation on_violation)
    : random_(seed),
      plan_(ClusterPlan::draw(random_).without(without).for_scenario(scenario)),
      scenario_(scenario),
      settings_(broker_settings(scenario)),
      cluster_id_(Uuid::random(random_).to_string()),
      oracle_(std::move(on_violation), [this](const auto& id) { return log_start(id); }),
      quorum_(std::make_unique<MetadataQuorum>(scheduler_, random_.fork(), settings_,
                                               [this](const auto& before, const auto& after) {
                                                 oracle_.on_image(before, *after);
                                                 if (mirror_) mirror_->on_image(*after);
                                                 if (is_traced_) say(describe_partitions());
                                               })),
      network_(scheduler_, random_.fork()),
      group_oracle_([this](const std::string& what) { oracle_.violate(what); }),
      transaction_oracle_([this](const std::string& what) { oracle_.violate(what); }) {
  for (int i = 1; i <= plan_.brokers; ++i) {
    const NodeId id(i);
    Machine& machine = brokers_[id].machine;
    machine.id = id;
    machine.shards = plan_.shards;
    change_disk(brokers_[id]);
  }
}

ClusterWorld::~ClusterWorld() = default;

BrokerProcess* ClusterWorld::process(NodeId id) const {
  return brokers_.at(id).process.get();
}

const controller::Topic* ClusterWorld::topic() const {
  return quorum_->committed()->topic(std::string_view(kTopic));
}

std::vector<controller::Partition> ClusterWorld::all_states() const {
  std::vector<controller::Partition> all;
  for (const auto* each : quorum_->committed()->topics())
    all.insert(all.end(), each->partitions.begin(), each->partitions.end());
  return all;
}

std::vector<TopicPartitionId> ClusterWorld::partitions() const {
  std::vector<TopicPartitionId> ids;
  ids.reserve(static_cast<std::size_t>(plan_.partitions));
  for (std::int32_t i = 0; i < plan_.partitions; ++i)
    ids.push_back({topic()->id, PartitionIndex(i)});
  return ids;
}

Offset ClusterWorld::log_start(const TopicPartitionId& id) const {
  Offset start(0);
  for (const auto& [node, broker] : brokers_) {
    if (!broker.process) continue;
    for (const auto& stats : broker.process->partition_stats())
      if (stats.id == id) start = std::max(start, stats.log_start);
  }
  return start;
}

void ClusterWorld::trace() {
  is_traced_ = true;
  network_.trace([this](const std::string& what) { say(what); });
}

void ClusterWorld::say(const std::string& what) const {
  if (!is_traced_) return;
  const auto now = std::chrono::duration<double>(scheduler_.now() - Scheduler::kBegin).count();
  fmt::print("{:10.6f} {}\n", now, what);
}

/// Runs events until `done` returns true. Returns false if that takes longer than `most`.
bool ClusterWorld::run_until(Duration most, const std::function<bool()>& done) {
  const auto end = scheduler_.now() + most;
  while (!done()) {
    if (scheduler_.now() >= end) return false;
    for (int i = 0; i < kEventsPerLook; ++i) scheduler_.run_next();
  }
  return true;
}

void ClusterWorld::command(controller::Command command) {
  ++commands_under_way_;
  quorum_->submit(kNoNode, std::move(command), [this](const controller::CommandResult& result) {
    --commands_under_way_;
    // During a controller failover, a command may be rejected or have an unknown outcome.
    CHECK_MSG(!result.error || result.error->code == ErrorCode::kTimedOut ||
                  result.error->code == ErrorCode::kNotController,
              to_string(*result.error));
    for (const auto& item : result.items) CHECK_MSG(!item.error, to_string(*item.error));
  });
}

// --- Life of the brokers ---

void ClusterWorld::start(Broker& broker) {
  if (broker.process || broker.stays_away) return;
  say(fmt::format("node {} starts", broker.machine.id.value()));
  broker.process = std::make_unique<BrokerProcess>(
      broker.machine, random_.fork(),
      BrokerProcess::Surroundings{scheduler_, *quorum_, network_, oracle_, leases_, source_,
                                  settings_, cluster_id_, plan_.is_orderly,
                                  [this](NodeId id, std::uint64_t life, const std::string& why) {
                                    on_ended(id, life, why);
                                  }});
}

void ClusterWorld::on_ended(NodeId id, std::uint64_t life, const std::string& why) {
  Broker& broker = brokers_.at(id);
  if (!broker.process || broker.process->life() != life) return;
  say(fmt::format("node {} ends: {}", id.value(), why));
  crash(broker, Death::kKilled);
  restart_later(broker);
}

// --- The run ---

void ClusterWorld::form() {
  command({controller::FormCluster{Uuid::parse(cluster_id_).value()}});
  CHECK(run_until(kFormTime, [&] { return quorum_->committed()->end_offset() > Offset(0); }));
  for (auto& [id, broker] : brokers_) start(broker);
  CHECK_MSG(run_until(kFormTime,
                      [&] {
                        return std::all_of(brokers_.begin(), brokers_.end(), [](const auto& each) {
                          return each.second.process && each.second.process->is_unfenced();
                        });
                      }),
            describe());
  controller::CreateTopics create;
  create.topics.reserve(3);
  auto& wanted = create.topics.emplace_back();
  wanted.name = kTopic;
  wanted.partitions = plan_.partitions;
  wanted.replication_factor = plan_.has_two_replicas ? 2 : kReplicas;
  wanted.configs = {{"min.insync.replicas", std::to_string(plan_.min_isr)},
                    {"segment.bytes", std::to_string(plan_.segment_bytes)}};
  if (plan_.has_retention) wanted.configs.emplace_back("retention.bytes", "5000");
  if (plan_.is_compacted)
    wanted.configs.emplace_back("cleanup.policy",
                                plan_.has_retention ? "compact,delete" : "compact");
  if (plan_.has_group) {
    auto& shared = create.topics.emplace_back();
    shared.name = GroupMember::kTopic;
    shared.partitions = kGroupPartitions;
    shared.replication_factor = kReplicas;
  }
  if (plan_.has_transactions) {
    auto& transactional = create.topics.emplace_back();
    transactional.name = kTransactionalTopic;
    transactional.partitions = kTransactionalPartitions;
    transactional.replication_factor = kReplicas;
    transactional.configs = {{"segment.bytes", "2000"},
                             {"retention.ms", "-1"},
                             {"cleanup.policy", plan_.is_compacted ? "compact" : "delete"}};
  }
  command({std::move(create)});
  CHECK(run_until(kFormTime, [&] { return topic() != nullptr; }));
}

void ClusterWorld::start_clients() {
  clients_ = std::make_unique<ClientSurroundings>(
      ClientSurroundings{scheduler_,
                         oracle_,
                         leases_,
                         [this](NodeId id) { return process(id); },
                         [this](const std::string& what) { say(what); },
                         {},
                         kTopic,
                         topic()->id,
                         plan_.is_compacted,
                         plan_.is_orderly,
                         [this](std::string_view name, PartitionIndex index) {
                           return quorum_->committed()
                               ->topic(name)
                               ->partitions[static_cast<std::size_t>(index.value())]
                               .leader;
                         }});
  for (const auto& [id, broker] : brokers_) clients_->brokers.push_back(id);
  for (const auto& id : partitions()) {
    if (plan_.is_compacted) oracle_.allow_compaction(id);
    if (plan_.has_retention) oracle_.allow_start(id, Offset(INT64_MAX));
    const int number = 1 + id.partition.value();
    producers_.push_back(std::make_unique<IdempotentProducer>(
        *clients_, random_.fork(), id.partition, number, plan_.producer_pause));
    plain_producers_.push_back(std::make_unique<PlainProducer>(
        *clients_, random_.fork(), id.partition,
        plan_.is_orderly ? plan_.producer_pause / 4 : 4 * plan_.producer_pause));
    consumers_.push_back(std::make_unique<Consumer>(*clients_, random_.fork(), id.partition));
  }
  if (plan_.has_transactions) start_transactions();
  if (!plan_.has_group) return;
  for (int number = 1; number <= kMembers; ++number) {
    members_.push_back(std::make_unique<GroupMember>(*clients_, random_.fork(), group_oracle_,
                                                     number, kGroupPartitions));
  }
  group_operator_ = std::make_unique<GroupOperator>(*clients_, random_.fork(), kGroupPartitions);
  if (plan_.has_mixed_group) start_mixed_group(kGroupPartitions);
}

void ClusterWorld::start_mirror() {
  mirror_ = std::make_unique<MirrorScenario>(
      MirrorScenario::Context{
          *clients_, *quorum_, source_,
          [this](NodeId id) -> SimFileSystem& { return *brokers_.at(id).machine.disk; },
          [this](Duration most, const std::function<bool()>& done) {
            return run_until(most, done);
          }},
      random_.fork());
  mirror_->start();
}

void ClusterWorld::start_share_groups() {
  share_groups_ = std::make_unique<ShareScenario>(
      ShareScenario::Context{*clients_, *quorum_, transaction_oracle_,
                             std::bind_front(&ClusterWorld::run_until, this),
                             [this](NodeId id) { crash(brokers_.at(id), Death::kKilled); },
                             [this](NodeId id) { start(brokers_.at(id)); }},
      random_.fork());
  share_groups_->start();
}

void ClusterWorld::start_conditions() {
  conditions_ = std::make_unique<ConditionScenario>(
      *clients_, *quorum_, std::bind_front(&ClusterWorld::run_until, this), random_.fork());
  conditions_->start();
}

void ClusterWorld::run_zone_faults() {
  quorum_->place_on_voters(network_);
  const auto has_written_since = [this](MonotonicTime when) {
    return std::ranges::all_of(producers_,
                               [&](const auto& each) { return each->acked_since(when) > 0; });
  };
  ZoneScenario({*clients_, *quorum_, network_, std::bind_front(&ClusterWorld::run_until, this),
                has_written_since, !plan_.has_only_zone_faults},
               random_.fork())
      .run();
}

bool ClusterWorld::is_compacted(const std::string& name) const {
  if (name == kMirroredTopic) return mirror_->is_compacted();
  if (name == kConditionalTopic) return conditions_->is_compacted();
  return name == kTopic || name == kTransactionalTopic ? plan_.is_compacted
                                                       : broker::is_internal_topic(name);
}

void ClusterWorld::compare_replicas_later() {
  scheduler_.after(kCompareInterval, [this] {
    if (!has_rot_) compare_replicas();
    if (plan_.has_transactions) compare_open_transactions();
    compare_replicas_later();
  });
}

ClusterRun ClusterWorld::run() {
  form();
  start_clients();
  if (scenario_ == Scenario::kMirror) start_mirror();
  if (scenario_ == Scenario::kShareGroups) start_share_groups();
  if (scenario_ == Scenario::kConditions) start_conditions();
  compare_replicas_later();
  network_.set_delay(plan_.delay_max);
  quorum_->set_lost(plan_.lost);
  has_trouble_ = true;
  scheduler_.after(plan_.trouble_interval, [this] { on_trouble(); });
  if (scenario_ == Scenario::kZones) run_zone_faults();
  run_until(plan_.trouble_time, [] { return false; });
  if (oracle_.leader_changes() == 0 && scenario_ != Scenario::kZones)
    end_a_leader(plan_.is_orderly ? ClusterTrouble::kStop : ClusterTrouble::kKill);
  if (group_operator_) group_operator_->finish();
  heal();
  check_writes(scheduler_.now());
  if (conditions_) run_.conditions = conditions_->finish();
  const bool has_enough =
      run_until(kEnoughTime, [&] { return oracle_.acked_records() >= kAckedRecordsMin; });
  if (!has_enough) oracle_.violate("L1: too few records were acknowledged");
  if (mirror_) run_.mirror = mirror_->finish();
  if (plan_.has_rot) check_scrubbing();
  check_group();
  check_mixed_group();
  check_transactions();
  check_reads();
  check_offsets();
  if (share_groups_) run_.shared_records = share_groups_->finish();
  if (plan_.has_two_replicas) check_both_damaged();
  if (share_groups_ && !plan_.has_two_replicas) share_groups_->check_failover();
  run_.commits = group_oracle_.commits() + mixed_oracle_.commits();
  run_.events = scheduler_.count();
  run_.simulated = scheduler_.now() - Scheduler::kBegin;
  run_.acked_records = oracle_.acked_records();
  run_.leader_changes = oracle_.leader_changes();
  run_.hash = scheduler_.hash();
  return run_;
}

void ClusterWorld::check_writes(MonotonicTime healed) {
  const bool all = run_until(kWritesAgain, [&] {
    return std::all_of(producers_.begin(), producers_.end(), [&](const auto& each) {
      return each->acked_since(healed) >= kWritesWanted;
    });
  });
  if (!all) oracle_.violate("L1: all is healed, and a partition does not take writes again");
}

/// G5: however the other members ended, the remaining ones are assigned all partitions.
void ClusterWorld::check_group() {
  if (members_.empty()) return;
  for (auto& each : members_) each->calm();
  const bool one_vanishes = random_.chance(1, 3);
  if (one_vanishes) members_.back()->vanish_for_good();
  if (!run_until(kSettleTime, [&] { return has_settled_group(); }))
    oracle_.violate("G5: the members of the group do not come to share its partitions");
  for (auto& each : members_) each->vanish_for_good();
}

bool ClusterWorld::has_settled_group() const {
  std::set<PartitionIndex> read;
  std::set<std::int32_t> generations;
  for (const auto& each : members_) {
    const auto assignment = each->assignment();
    if (!assignment) continue;
    generations.insert(assignment->generation);
    read.insert(assignment->partitions.begin(), assignment->partitions.end());
  }
  return generations.size() == 1 && read.size() == std::size_t{kGroupPartitions};
}

void ClusterWorld::read_from_start() {
  for (auto& each : std::exchange(consumers_, {})) {
    each->finish();
    past_consumers_.push_back(std::move(each));
  }
  const auto since = scheduler_.now();
  for (const auto& id : partitions())
    consumers_.push_back(std::make_unique<Consumer>(*clients_, random_.fork(), id.partition));
  const bool read = run_until(kCatchUpTime, [&] {
    return std::all_of(consumers_.begin(), consumers_.end(),
                       [&](const auto& each) { return each->is_at_end(since); });
  });
  if (!read) oracle_.violate("L1: a consumer does not get to the end");
}

/// Stops the producers, and reads all records once more from the start.
void ClusterWorld::check_reads() {
  for (auto& each : plain_producers_) each->finish();
  for (auto& each : producers_) each->finish();
  const bool sent = run_until(kCatchUpTime, [&] {
    return std::all_of(producers_.begin(), producers_.end(),
                       [](const auto& each) { return each->is_done(); });
  });
  if (!sent) oracle_.violate("L1: a producer does not get rid of its records");
  // After this wait, a batch that is not retried is either stored or never will be.
  run_until(seconds(4), [] { return false; });
  // A replica that comes back to an idle partition has to learn what is committed.
  if (random_.chance(1, 8)) restart_one();
  if (!run_until(kCatchUpTime, [&] { return has_converged(); }))
    oracle_.violate("L2: a replica does not get what its leader has");
  // Each replica compacts independently. A consumer that switches leaders may read a value from the
  // first and find its tombstone already removed on the second.
  for (bool must_read = true; must_read;) {
    read_from_start();
    must_read =
        plan_.is_compacted && std::ranges::any_of(consumers_, &Consumer::has_switched_nodes);
  }
  compare_replicas();
  const auto ids = partitions();
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const Consumer& reader = *consumers_[i];
    oracle_.check_all(ids[i], reader.start(), reader.read());
    leases_.check_losses(ids[i], reader.read());
    if (plan_.is_compacted) oracle_.check_keys(ids[i], reader.start(), reader.last_of_keys());
  }
}

std::string ClusterWorld::describe_partitions() const {
  std::string text = fmt::format("metadata {}", quorum_->committed()->end_offset().value());
  const auto ids = [](const auto& nodes) {
    std::string list;
    for (const NodeId id : nodes) list += fmt::format(" {}", id.value());
    return list;
  };
  for (const auto* each : quorum_->committed()->topics()) {
    for (const auto& state : each->partitions) {
      text += fmt::format("; {}: leader {} in epoch {}.{}, replicas{}, isr{}, elr{}, min {}{}",
                          each->name, state.leader.value(), state.leader_epoch.value(),
                          state.partition_epoch.value(), ids(state.replicas), ids(state.isr),
                          ids(state.elr), state.min_isr,
                          controller::is_reassigning(state) ? ", moving" : "");
    }
  }
  return text;
}

std::string ClusterWorld::describe() const {
  std::string text = quorum_->describe() + "\n" + quorum_->committed()->describe() + "\n";
  text += describe_partitions() + "\n";
  for (const auto& [id, broker] : brokers_) {
    text += fmt::format("node {}: {}\n", id.value(),
                        broker.process ? broker.process->describe() : "down");
  }
  for (const auto& each : producers_) text += each->describe() + "\n";
  for (const auto& each : consumers_) text += each->describe() + "\n";
  for (const auto& each : transactors_) text += each->describe() + "\n";
  for (const auto& each : committed_readers_) text += each->describe() + "\n";
  for (const auto& each : members_) text += each->describe() + "\n";
  for (const auto& each : mixed_members_) text += each->describe() + "\n";
  if (mirror_) text += mirror_->describe();
  if (share_groups_) text += share_groups_->describe();
  if (conditions_) text += conditions_->describe();
  return text;
}

}  // namespace millrace::sim
