#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "controller/metadata/reassignment.h"
#include "controller/metadata/small_list.h"
#include "storage/checkpoint_file.h"
#include "storage/log_directory.h"
#include "storage/whole_file.h"
#include "tests/sim/cluster/cluster_world.h"
#include "tests/sim/cluster/stored_batches.h"

namespace millrace::sim {
namespace {

using std::chrono::milliseconds;

/// A broker that went down comes back within this.
constexpr Duration kDownMax = milliseconds(5'000);
constexpr Duration kHealthySync = milliseconds(3);
constexpr Duration kSlowSyncMax = milliseconds(2'500);
/// A disk whose random sync time exceeds kSyncOfHungDisk also hangs, for kHangTime.
constexpr Duration kSyncOfHungDisk = milliseconds(2'000);
constexpr Duration kHangTime = milliseconds(6'000);
/// The longest time for which a link is cut or a disk is full.
constexpr Duration kCutMax = milliseconds(8'000);
constexpr Duration kPauseMax = milliseconds(6'000);
/// Other brokers find the port of a killed process closed within this time.
constexpr Duration kReportedMax = milliseconds(300);
constexpr std::int64_t kFailsWithin = 20;  // calls

using controller::contains;

}  // namespace

void ClusterWorld::on_trouble() {
  if (!has_trouble_) return;
  scheduler_.after(Duration(random_.between(1, 2 * plan_.trouble_interval.count())),
                   [this] { on_trouble(); });
  if (plan_.is_orderly && !is_whole()) return;
  auto broker = brokers_.begin();
  std::advance(broker, static_cast<std::ptrdiff_t>(random_.below(brokers_.size())));
  // Faults hit leaders more often than followers.
  const auto& states = topic()->partitions;
  if (const NodeId leader = states[random_.below(states.size())].leader;
      leader != kNoNode && random_.chance(1, 2))
    broker = brokers_.find(leader);
  if (const auto trouble = plan_.next(random_)) make(*trouble, broker->second);
}

void ClusterWorld::make(ClusterTrouble trouble, Broker& broker) {
  say(fmt::format("{}: node {}", kClusterTroubles[static_cast<std::size_t>(trouble)].name,
                  broker.machine.id.value()));
  switch (trouble) {
    case ClusterTrouble::kKill:
    case ClusterTrouble::kPowerCut:
      if (!broker.process) return;
      note(trouble);
      crash(broker, trouble == ClusterTrouble::kKill ? Death::kKilled : Death::kPowerCut);
      return restart_later(broker);
    case ClusterTrouble::kAllPowerCut:
      note(trouble);
      for (auto& [id, each] : brokers_) {
        crash(each, Death::kPowerCut);
        restart_later(each);
      }
      return;
    case ClusterTrouble::kPause:
      note(trouble);
      broker.machine.paused_until =
          std::max(broker.machine.paused_until,
                   scheduler_.now() + Duration(random_.between(50'000'000, kPauseMax.count())));
      return;
    case ClusterTrouble::kStop:
      if (!broker.process) return;
      note(trouble);
      return broker.process->leave();
    case ClusterTrouble::kSlowDisk:
      note(trouble);
      broker.machine.sync_max =
          random_.chance(1, 3)
              ? kHealthySync
              : Duration(random_.between(kHealthySync.count(), kSlowSyncMax.count()));
      if (broker.process && broker.machine.sync_max > kSyncOfHungDisk)
        broker.process->hang_disk(kHangTime);
      return;
    case ClusterTrouble::kFullDisk:
      return fill_disk(broker);
    case ClusterTrouble::kFailedSync:
      if (!broker.process) return;
      note(trouble);
      broker.machine.is_harmed = true;
      return broker.machine.disk->fail_call(DiskCall::kSync, random_.below(kFailsWithin),
                                            ErrorCode::kIo);
    case ClusterTrouble::kNewDisk:
      if (!may_lack(broker)) return;
      note(trouble);
      return exchange_disk(broker);
    case ClusterTrouble::kDamage:
      return damage_log(broker);
    case ClusterTrouble::kRottenRecord:
      return rot(broker);
    case ClusterTrouble::kCutStreams:
      return cut_streams(broker);
    case ClusterTrouble::kCutFromQuorum:
      return cut_from_quorum(broker);
    case ClusterTrouble::kMoveController:
      note(trouble);
      return quorum_->move();
    case ClusterTrouble::kMinIsr:
      return alter_min_isr();
    case ClusterTrouble::kDeleteRecords:
      return delete_records();
    case ClusterTrouble::kMovePartition:
      return move_partition();
    case ClusterTrouble::kElectPreferred:
      return elect_preferred();
    case ClusterTrouble::kIsolate:
      return isolate(broker);
  }
}

/// Whether an operator would continue with the next node: all brokers serve, and every replica is
/// in sync.
bool ClusterWorld::is_whole() const {
  const auto states = all_states();
  return std::all_of(brokers_.begin(), brokers_.end(),
                     [](const auto& each) {
                       const auto& process = each.second.process;
                       return process && process->is_unfenced() && !process->is_leaving();
                     }) &&
         std::all_of(states.begin(), states.end(), [](const auto& state) {
           return state.isr.size() == state.replicas.size() && state.leader != kNoNode;
         });
}

/// The controller rejects the partitions whose preferred replica already leads.
void ClusterWorld::elect_preferred() {
  note(ClusterTrouble::kElectPreferred);
  controller::ElectLeaders elect;
  for (const auto* each : quorum_->committed()->topics()) {
    for (std::size_t i = 0; i < each->partitions.size(); ++i)
      elect.partitions.push_back({each->name, PartitionIndex(static_cast<std::int32_t>(i))});
  }
  submit_if_possible({std::move(elect)});
}

void ClusterWorld::crash(Broker& broker, Death death) {
  if (broker.process) {
    network_.leave(broker.machine.id, death == Death::kKilled);
    if (death == Death::kKilled) {
      broker.process->reset_connections();
      report_death(broker);
    }
    broker.process.reset();
  }
  broker.machine.paused_until = {};
  broker.machine.disk->stop_failing();
  broker.machine.groups.crash();
  if (death == Death::kKilled) {
    broker.machine.disk->end_process();
  } else {
    broker.machine.disk->power_cut();
  }
}

/// Usually another broker notices the death and reports it to the controller.
void ClusterWorld::report_death(const Broker& broker) {
  if (!random_.chance(2, 3)) return;
  scheduler_.after(Duration(random_.between(1'000'000, kReportedMax.count())),
                   [this, id = broker.machine.id, incarnation = broker.process->incarnation()] {
                     command({controller::ReportBrokerDeath{id, incarnation}});
                   });
}

void ClusterWorld::restart_later(Broker& broker) {
  scheduler_.after(Duration(random_.between(0, kDownMax.count())),
                   [this, &broker] { start(broker); });
}

/// Forces a leader change: at the latest, another broker leads once this one has registered again.
void ClusterWorld::end_a_leader(ClusterTrouble how) {
  const auto leader = brokers_.find(topic()->partitions.front().leader);
  if (leader != brokers_.end()) make(how, leader->second);
}

void ClusterWorld::restart_one() {
  for (auto& [id, broker] : brokers_) {
    if (!broker.process || id == topic()->partitions.front().leader) continue;
    crash(broker, Death::kKilled);
    return start(broker);
  }
}

void ClusterWorld::fill_disk(Broker& broker) {
  note(ClusterTrouble::kFullDisk);
  broker.machine.disk->set_capacity(0);
  scheduler_.after(Duration(random_.between(1, kCutMax.count())),
                   [&broker] { broker.machine.disk->set_capacity(std::nullopt); });
}

/// Replaces the broker's disk. Its network may come back later than its process, and a leader may
/// be killed in the meantime.
void ClusterWorld::exchange_disk(Broker& broker) {
  crash(broker, Death::kPowerCut);
  change_disk(broker);
  restart_later(broker);
  if (random_.chance(1, 3)) keep_a_follower_down(broker);
  if (random_.chance(1, 2)) {
    for (const auto& [id, other] : brokers_) {
      if (id == broker.machine.id) continue;
      network_.cut(broker.machine.id, id);
      network_.cut(id, broker.machine.id);
    }
    scheduler_.after(kDownMax + Duration(random_.between(1, kCutMax.count())),
                     [this] { network_.heal(); });
  }
  if (random_.chance(1, 2)) {
    scheduler_.after(Duration(random_.between(1, 2 * kDownMax.count())), [this] {
      if (has_trouble_) end_a_leader(ClusterTrouble::kKill);
    });
  }
}

/// Keeps a follower other than `but` down. Nothing is committed then, so the high watermark stays
/// at the offset that `but` had acknowledged.
void ClusterWorld::keep_a_follower_down(const Broker& but) {
  const NodeId leader = topic()->partitions.front().leader;
  for (auto& [id, broker] : brokers_) {
    if (id == leader || id == but.machine.id || !broker.process) continue;
    crash(broker, Death::kKilled);
    scheduler_.after(kDownMax + Duration(random_.between(1, kCutMax.count())),
                     [this, &broker] { start(broker); });
    return;
  }
}

/// Installs an empty disk, formatted for this cluster with a new directory id.
void ClusterWorld::change_disk(Broker& broker) {
  Machine& machine = broker.machine;
  machine.disk = std::make_unique<SimFileSystem>(random_.next(), DiskFaults{});
  machine.groups = {};
  machine.directory = DirectoryId(Uuid::random(random_));
  CHECK(machine.disk->create_directory(DirectoryActor::kPath));
  CHECK(storage::LogDirectory::format(*machine.disk, DirectoryActor::kPath,
                                      {cluster_id_, machine.id, machine.directory}));
  CHECK(machine.disk->sync_directory("/"));
}

/// Whether some disk may lack acknowledged records. If so, no fault may destroy other copies or
/// lower min.insync.replicas.
bool ClusterWorld::has_lack() {
  const auto& image = *quorum_->committed();
  for (auto& [id, each] : brokers_) {
    if (each.is_rotten) return true;
    if (!each.lacks_since) continue;
    const auto* known = image.broker(id);
    // A registration that was sent before the disk was replaced does not count.
    const bool is_back = known != nullptr && each.process &&
                         known->incarnation == each.process->incarnation() &&
                         known->epoch.value() >= each.lacks_since->value();
    const auto states = all_states();
    const bool is_whole =
        is_back && std::all_of(states.begin(), states.end(), [&](const auto& state) {
          return !contains(state.replicas, id) || contains(state.isr, id);
        });
    if (!is_whole) return true;
    each.lacks_since.reset();
  }
  return false;
}

/// Partitions get a lower min.insync.replicas some time after their topic. With the value 1 the
/// controller empties the ELR, and only an unclean election makes up for the leader's disk.
bool ClusterWorld::may_lower_min_isr_to_one() const {
  if (!plan_.has(ClusterTrouble::kMinIsr)) return false;
  return commands_under_way_ > 0 || topic()->configs.at("min.insync.replicas") == "1";
}

/// Whether this broker's disk may lose its data: every acknowledged record is on another disk, and
/// no other broker lacks records. If so, marks the broker as lacking records.
bool ClusterWorld::may_lack(const Broker& broker) {
  if (has_lack() || may_lower_min_isr_to_one()) return false;
  const NodeId self = broker.machine.id;
  for (const auto& state : all_states()) {
    const auto is_other = [&](NodeId id) { return id != self; };
    const bool has_copy = std::any_of(state.isr.begin(), state.isr.end(), is_other) ||
                          std::any_of(state.elr.begin(), state.elr.end(), is_other);
    if (contains(state.replicas, self) && (!has_copy || state.min_isr < 2)) return false;
  }
  brokers_.at(self).lacks_since = quorum_->committed()->end_offset();
  brokers_.at(self).machine.is_harmed = true;
  return true;
}

/// Flips a bit above the recovery point and crashes the broker, so that recovery reads the batch. A
/// start after a clean shutdown would not.
void ClusterWorld::damage_log(Broker& broker) {
  if (!broker.process) return;
  SimFileSystem& disk = *broker.machine.disk;
  const auto points = storage::read_whole_file(
      disk, std::string(DirectoryActor::kPath) + "/recovery-point-offset-checkpoint");
  const auto& ids = partitions();
  const auto partition = ids[random_.below(ids.size())].partition;
  Offset checked{0};
  if (points && *points) {
    const auto ends = storage::parse_partition_offsets(as_text(**points));
    for (const auto& id : ids)
      if (ends && id.partition == partition && ends->contains(id)) checked = ends->at(id);
  }
  auto batches = stored_batches(disk, clients_->topic, partition);
  std::erase_if(batches, [&](const StoredAt& each) { return each.header.base_offset < checked; });
  if (batches.empty() || !may_lack(broker)) return;
  note(ClusterTrouble::kDamage);
  crash(broker, random_.chance(1, 2) ? Death::kKilled : Death::kPowerCut);
  const auto& hit = batches[random_.below(batches.size())];
  disk.flip_bit(hit.file, hit.position + random_.below(hit.header.total_bytes()),
                static_cast<unsigned>(random_.below(8)));
  restart_later(broker);
}

/// Flips a bit in a closed segment of a running broker. The broker notices only when the segment is
/// read, so a consumer reads the partition again.
void ClusterWorld::rot(Broker& broker) {
  if (!broker.process) return;
  SimFileSystem& disk = *broker.machine.disk;
  const auto& ids = partitions();
  const std::size_t i = random_.below(ids.size());
  auto batches = stored_batches(disk, clients_->topic, ids[i].partition);
  const std::string active = batches.empty() ? "" : batches.back().file;
  // Compaction leaves batches without records.
  std::erase_if(batches, [&](const StoredAt& each) {
    return each.file == active || each.header.total_bytes() == kafka::kBatchHeaderBytes;
  });
  if (batches.empty() || !may_lack(broker)) return;
  broker.is_rotten = true;
  const auto& hit = batches[random_.below(batches.size())];
  const auto body = hit.header.total_bytes() - kafka::kBatchHeaderBytes;
  const auto position = hit.position + kafka::kBatchHeaderBytes + random_.below(body);
  if (!disk.flip_bit(hit.file, position, static_cast<unsigned>(random_.below(8)))) return;
  note(ClusterTrouble::kRottenRecord);
  consumers_[i]->read_again();
}

/// Cuts the broker's incoming links, its outgoing links, or both; to all other brokers or to one.
void ClusterWorld::cut_streams(Broker& broker) {
  note(ClusterTrouble::kCutStreams);
  const auto kind = random_.below(3);
  const bool is_partial = random_.chance(1, 3);
  for (const auto& [id, other] : brokers_) {
    if (id == broker.machine.id) continue;
    if (kind != 0) network_.cut(broker.machine.id, id);
    if (kind != 1) network_.cut(id, broker.machine.id);
    if (is_partial) break;
  }
  scheduler_.after(Duration(random_.between(1, kCutMax.count())), [this] { network_.heal(); });
}

void ClusterWorld::cut_from_quorum(Broker& broker) {
  note(ClusterTrouble::kCutFromQuorum);
  const auto kind = random_.below(3);
  quorum_->cut(broker.machine.id, kind != 0, kind != 1);
  scheduler_.after(Duration(random_.between(1, kCutMax.count())), [this] { quorum_->heal(); });
}

/// Cuts the broker off from all other nodes, but not from clients. Other brokers may then take over
/// its partitions and groups.
void ClusterWorld::isolate(Broker& broker) {
  note(ClusterTrouble::kIsolate);
  const NodeId self = broker.machine.id;
  for (const auto& [id, other] : brokers_) {
    if (id == self) continue;
    network_.cut(self, id);
    network_.cut(id, self);
  }
  quorum_->cut(self, true, true);
  scheduler_.after(Duration(random_.between(1, kCutMax.count())), [this] {
    network_.heal();
    quorum_->heal();
  });
}

void ClusterWorld::alter_min_isr() {
  if (has_lack()) return;
  note(ClusterTrouble::kMinIsr);
  controller::AlterConfigs alter;
  auto& resource = alter.resources.emplace_back();
  resource.name = clients_->topic;
  resource.changes.push_back(
      {"min.insync.replicas", controller::ConfigOperation::kSet,
       std::to_string(random_.between(1, plan_.has(ClusterTrouble::kMovePartition) ? 2 : 3))});
  command({std::move(alter)});
}

/// Reassigns a random partition, also of an internal topic, to other, fewer or more brokers, or
/// cancels its reassignment.
void ClusterWorld::move_partition() {
  if (has_lack()) return;  // fewer replicas can lower the effective min.insync.replicas
  const auto topics = quorum_->committed()->topics();
  const auto& topic = *topics[random_.below(topics.size())];
  const auto place = random_.below(topic.partitions.size());
  controller::MovePartition move{topic.name, PartitionIndex(static_cast<std::int32_t>(place)),
                                 std::nullopt};
  if (!controller::is_reassigning(topic.partitions[place]) || random_.chance(2, 3)) {
    auto& replicas = move.replicas.emplace();
    for (const auto& [id, broker] : brokers_) replicas.push_back(id);
    for (std::size_t i = replicas.size() - 1; i > 0; --i)
      std::swap(replicas[i], replicas[random_.below(i + 1)]);
    replicas.resize(std::min(replicas.size(), std::size_t{2} + random_.below(3)));
  }
  note(ClusterTrouble::kMovePartition);
  if (random_.chance(1, 4)) return send_away_and_back(topic, move.partition);
  submit_move(std::move(move));
}

/// The controller may rightly reject this: a broker is down, or the reassignment has finished.
void ClusterWorld::submit_move(controller::MovePartition move) {
  submit_if_possible({controller::MovePartitions{{std::move(move)}}});
}

void ClusterWorld::submit_if_possible(controller::Command command) {
  ++commands_under_way_;
  quorum_->submit(kNoNode, std::move(command),
                  [this](const controller::CommandResult&) { --commands_under_way_; });
}

/// Removes a replica and adds it back so soon that some nodes never see the removal.
void ClusterWorld::send_away_and_back(const controller::Topic& topic, PartitionIndex partition) {
  std::vector<NodeId> replicas =
      topic.partitions[static_cast<std::size_t>(partition.value())].replicas;
  controller::MovePartition back{topic.name, partition, replicas};
  if (replicas.size() < 3) return;
  replicas.erase(replicas.begin() + static_cast<std::ptrdiff_t>(random_.below(replicas.size())));
  submit_move({topic.name, partition, std::move(replicas)});
  scheduler_.after(Duration(random_.between(0, 40'000'000)),
                   [this, back = std::move(back)] { submit_move(back); });
}

void ClusterWorld::delete_records() {
  const auto& ids = partitions();
  const std::size_t i = random_.below(ids.size());
  // Perhaps inside of a batch.
  const Offset read = std::max(Offset(0), consumers_[i]->position() - random_.between(0, 4));
  const Offset upto = std::min(read, oracle_.first_unanswered(ids[i]));
  note(ClusterTrouble::kDeleteRecords);
  oracle_.allow_start(ids[i], upto);
  consumers_[i]->delete_records(upto);
}

void ClusterWorld::heal() {
  say("everything is healed");
  has_trouble_ = false;
  network_.heal();
  quorum_->heal();
  quorum_->set_lost(0);
  for (auto& [id, broker] : brokers_) {
    broker.machine.sync_max = kHealthySync;
    broker.machine.disk->set_capacity(std::nullopt);
    broker.machine.disk->stop_failing();
  }
  maybe_leave_one_down();
  for (auto& [id, broker] : brokers_) start(broker);
}

/// With min.insync.replicas=2, any two of three replicas are enough, as long as no disk lacks
/// records.
void ClusterWorld::maybe_leave_one_down() {
  const auto states = all_states();
  const bool are_enough =
      oracle_.min_isr() == 2 && std::all_of(states.begin(), states.end(), [](const auto& each) {
        return each.min_isr == 2 && each.replicas.size() >= 3 && !controller::is_reassigning(each);
      });
  const bool is_whole = std::none_of(brokers_.begin(), brokers_.end(), [](const auto& each) {
    return each.second.lacks_since.has_value();
  });
  // A command in flight may lower min.insync.replicas, and then two are not enough.
  if (!plan_.heals_few || !are_enough || !is_whole || commands_under_way_ > 0) return;
  auto one = brokers_.begin();
  std::advance(one, static_cast<std::ptrdiff_t>(random_.below(brokers_.size())));
  say(fmt::format("node {} stays away", one->first.value()));
  one->second.stays_away = true;
  crash(one->second, Death::kPowerCut);
}

}  // namespace millrace::sim
