#include "tests/sim/cluster/fault_injector.h"

#include <fmt/format.h>

#include <algorithm>

#include "controller/metadata/reassignment.h"
#include "controller/metadata/small_list.h"
#include "storage/checkpoint_file.h"
#include "storage/whole_file.h"
#include "tests/sim/cluster/stored_batches.h"

namespace millrace::sim {
namespace {

using std::chrono::milliseconds;

constexpr Duration kDownMax = SimCluster::kDownMax;
constexpr Duration kHealthySync = milliseconds(3);
constexpr Duration kSlowSyncMax = milliseconds(2'500);
/// A disk whose random sync time exceeds kSyncOfHungDisk also hangs, for kHangTime.
constexpr Duration kSyncOfHungDisk = milliseconds(2'000);
constexpr Duration kHangTime = milliseconds(6'000);
/// The longest time for which a link is cut or a disk is full.
constexpr Duration kCutMax = milliseconds(8'000);
constexpr Duration kPauseMax = milliseconds(6'000);
constexpr std::int64_t kFailsWithin = 20;  // calls

using controller::contains;

}  // namespace

void FaultInjector::start() {
  cluster_.network().set_delay(cluster_.plan().delay_max);
  cluster_.quorum().set_lost(cluster_.plan().lost);
  is_active_ = true;
  cluster_.scheduler().after(cluster_.plan().trouble_interval, [this] { inject_next(); });
}

void FaultInjector::inject_next() {
  if (!is_active_) return;
  cluster_.scheduler().after(
      Duration(random_.between(1, 2 * cluster_.plan().trouble_interval.count())),
      [this] { inject_next(); });
  if (cluster_.plan().is_orderly && !cluster_.is_whole()) return;
  auto broker = cluster_.brokers().begin();
  std::advance(broker, static_cast<std::ptrdiff_t>(random_.below(cluster_.brokers().size())));
  // Faults hit leaders more often than followers.
  const auto& states = cluster_.topic()->partitions;
  if (const NodeId leader = states[random_.below(states.size())].leader;
      leader != kNoNode && random_.chance(1, 2))
    broker = cluster_.brokers().find(leader);
  if (const auto trouble = cluster_.plan().next(random_)) inject(*trouble, broker->second);
}

void FaultInjector::inject(ClusterTrouble trouble, SimBroker& broker) {
  cluster_.say(fmt::format("{}: node {}", kClusterTroubles[static_cast<std::size_t>(trouble)].name,
                           broker.machine.id.value()));
  switch (trouble) {
    case ClusterTrouble::kKill:
    case ClusterTrouble::kPowerCut:
      if (!broker.process) return;
      note(trouble);
      cluster_.crash(broker, trouble == ClusterTrouble::kKill ? Death::kKilled : Death::kPowerCut);
      return cluster_.restart_later(broker);
    case ClusterTrouble::kAllPowerCut:
      note(trouble);
      for (auto& [id, each] : cluster_.brokers()) {
        cluster_.crash(each, Death::kPowerCut);
        cluster_.restart_later(each);
      }
      return;
    case ClusterTrouble::kPause:
      note(trouble);
      broker.machine.paused_until =
          std::max(broker.machine.paused_until,
                   cluster_.now() + Duration(random_.between(50'000'000, kPauseMax.count())));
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
      if (!try_allow_loss(broker)) return;
      note(trouble);
      return exchange_disk(broker);
    case ClusterTrouble::kDamage:
      return corrupt_log_tail(broker);
    case ClusterTrouble::kRottenRecord:
      return corrupt_closed_segment(broker);
    case ClusterTrouble::kCutStreams:
      return cut_streams(broker);
    case ClusterTrouble::kCutFromQuorum:
      return cut_from_quorum(broker);
    case ClusterTrouble::kMoveController:
      note(trouble);
      return cluster_.quorum().move();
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

/// The controller rejects the partitions whose preferred replica already leads.
void FaultInjector::elect_preferred() {
  note(ClusterTrouble::kElectPreferred);
  controller::ElectLeaders elect;
  for (const auto* each : cluster_.image().topics()) {
    for (std::size_t i = 0; i < each->partitions.size(); ++i)
      elect.partitions.push_back({each->name, PartitionIndex(static_cast<std::int32_t>(i))});
  }
  cluster_.submit_if_possible({std::move(elect)});
}

/// Forces a leader change: at the latest, another broker leads once this one has registered again.
void FaultInjector::end_a_leader(ClusterTrouble how) {
  const auto leader = cluster_.brokers().find(cluster_.topic()->partitions.front().leader);
  if (leader != cluster_.brokers().end()) inject(how, leader->second);
}

void FaultInjector::fill_disk(SimBroker& broker) {
  note(ClusterTrouble::kFullDisk);
  broker.machine.disk->set_capacity(0);
  cluster_.scheduler().after(Duration(random_.between(1, kCutMax.count())),
                             [&broker] { broker.machine.disk->set_capacity(std::nullopt); });
}

/// Replaces the broker's disk. Its network may come back later than its process, and a leader may
/// be killed in the meantime.
void FaultInjector::exchange_disk(SimBroker& broker) {
  cluster_.crash(broker, Death::kPowerCut);
  cluster_.change_disk(broker);
  cluster_.restart_later(broker);
  if (random_.chance(1, 3)) keep_a_follower_down(broker);
  if (random_.chance(1, 2)) {
    for (const auto& [id, other] : cluster_.brokers()) {
      if (id == broker.machine.id) continue;
      cluster_.network().cut(broker.machine.id, id);
      cluster_.network().cut(id, broker.machine.id);
    }
    cluster_.scheduler().after(kDownMax + Duration(random_.between(1, kCutMax.count())),
                               [this] { cluster_.network().heal(); });
  }
  if (random_.chance(1, 2)) {
    cluster_.scheduler().after(Duration(random_.between(1, 2 * kDownMax.count())), [this] {
      if (is_active_) end_a_leader(ClusterTrouble::kKill);
    });
  }
}

/// Keeps a follower other than `but` down. Nothing is committed then, so the high watermark stays
/// at the offset that `but` had acknowledged.
void FaultInjector::keep_a_follower_down(const SimBroker& but) {
  const NodeId leader = cluster_.topic()->partitions.front().leader;
  for (auto& [id, broker] : cluster_.brokers()) {
    if (id == leader || id == but.machine.id || !broker.process) continue;
    cluster_.crash(broker, Death::kKilled);
    const Duration downtime = kDownMax + Duration(random_.between(1, kCutMax.count()));
    // heal() starts all brokers. After it, a scenario may keep this one down on purpose.
    cluster_.scheduler().after(downtime, [this, &broker] {
      if (is_active_) cluster_.start(broker);
    });
    return;
  }
}

/// Whether some disk may lack acknowledged records. If so, no fault may destroy other copies or
/// lower min.insync.replicas.
bool FaultInjector::may_have_lost_records() {
  if (has_corrupt_segment_) return true;
  if (!loss_) return false;
  const NodeId id = loss_->node;
  const auto* const known = cluster_.image().broker(id);
  const auto& process = cluster_.brokers().at(id).process;
  // A registration that was sent before the disk was replaced does not count.
  const bool is_back = known != nullptr && process &&
                       known->incarnation == process->incarnation() &&
                       known->epoch.value() >= loss_->metadata_end.value();
  const auto is_in_sync = [&](const auto& state) {
    return !contains(state.replicas, id) || contains(state.isr, id);
  };
  if (is_back && std::ranges::all_of(cluster_.all_states(), is_in_sync)) loss_.reset();
  return loss_.has_value();
}

/// Partitions get a lower min.insync.replicas some time after their topic. With the value 1 the
/// controller empties the ELR, and only an unclean election makes up for the leader's disk.
bool FaultInjector::may_lower_min_isr_to_one() const {
  if (!cluster_.plan().has(ClusterTrouble::kMinIsr)) return false;
  return cluster_.has_commands_in_flight() ||
         cluster_.topic()->configs.at("min.insync.replicas") == "1";
}

/// Whether this broker's disk may lose its data: every acknowledged record is on another disk, and
/// no other broker lacks records. If so, marks the broker as lacking records.
bool FaultInjector::try_allow_loss(const SimBroker& broker) {
  if (may_have_lost_records() || may_lower_min_isr_to_one()) return false;
  const NodeId self = broker.machine.id;
  for (const auto& state : cluster_.all_states()) {
    const auto is_other = [&](NodeId id) { return id != self; };
    const bool has_copy = std::any_of(state.isr.begin(), state.isr.end(), is_other) ||
                          std::any_of(state.elr.begin(), state.elr.end(), is_other);
    if (contains(state.replicas, self) && (!has_copy || state.min_isr < 2)) return false;
  }
  loss_ = {self, cluster_.image().end_offset()};
  cluster_.brokers().at(self).machine.is_harmed = true;
  return true;
}

/// Flips a bit above the recovery point and crashes the broker, so that recovery reads the batch. A
/// start after a clean shutdown would not.
void FaultInjector::corrupt_log_tail(SimBroker& broker) {
  if (!broker.process) return;
  SimFileSystem& disk = *broker.machine.disk;
  const auto points = storage::read_whole_file(
      disk, std::string(DirectoryActor::kPath) + "/recovery-point-offset-checkpoint");
  const auto& ids = cluster_.partitions();
  const auto partition = ids[random_.below(ids.size())].partition;
  Offset checked{0};
  if (points && *points) {
    const auto ends = storage::parse_partition_offsets(as_text(**points));
    for (const auto& id : ids)
      if (ends && id.partition == partition && ends->contains(id)) checked = ends->at(id);
  }
  auto batches = stored_batches(disk, cluster_.clients().topic, partition);
  std::erase_if(batches, [&](const StoredAt& each) { return each.header.base_offset < checked; });
  if (batches.empty() || !try_allow_loss(broker)) return;
  note(ClusterTrouble::kDamage);
  cluster_.crash(broker, random_.chance(1, 2) ? Death::kKilled : Death::kPowerCut);
  const auto& hit = batches[random_.below(batches.size())];
  disk.flip_bit(hit.file, hit.position + random_.below(hit.header.total_bytes()),
                static_cast<unsigned>(random_.below(8)));
  cluster_.restart_later(broker);
}

/// Flips a bit in a closed segment of a running broker. The broker notices only when the segment is
/// read, so a consumer reads the partition again.
void FaultInjector::corrupt_closed_segment(SimBroker& broker) {
  if (!broker.process) return;
  SimFileSystem& disk = *broker.machine.disk;
  const auto& ids = cluster_.partitions();
  const std::size_t i = random_.below(ids.size());
  auto batches = stored_batches(disk, cluster_.clients().topic, ids[i].partition);
  const std::string active = batches.empty() ? "" : batches.back().file;
  // Compaction leaves batches without records.
  std::erase_if(batches, [&](const StoredAt& each) {
    return each.file == active || each.header.total_bytes() == kafka::kBatchHeaderBytes;
  });
  if (batches.empty() || !try_allow_loss(broker)) return;
  has_corrupt_segment_ = true;
  const auto& hit = batches[random_.below(batches.size())];
  const auto body = hit.header.total_bytes() - kafka::kBatchHeaderBytes;
  const auto position = hit.position + kafka::kBatchHeaderBytes + random_.below(body);
  if (!disk.flip_bit(hit.file, position, static_cast<unsigned>(random_.below(8)))) return;
  note(ClusterTrouble::kRottenRecord);
  workload_.consumer(i).read_again();
}

/// Cuts the broker's incoming links, its outgoing links, or both; to all other brokers or to one.
void FaultInjector::cut_streams(SimBroker& broker) {
  note(ClusterTrouble::kCutStreams);
  const auto kind = random_.below(3);
  const bool is_partial = random_.chance(1, 3);
  for (const auto& [id, other] : cluster_.brokers()) {
    if (id == broker.machine.id) continue;
    if (kind != 0) cluster_.network().cut(broker.machine.id, id);
    if (kind != 1) cluster_.network().cut(id, broker.machine.id);
    if (is_partial) break;
  }
  cluster_.scheduler().after(Duration(random_.between(1, kCutMax.count())),
                             [this] { cluster_.network().heal(); });
}

void FaultInjector::cut_from_quorum(SimBroker& broker) {
  note(ClusterTrouble::kCutFromQuorum);
  const auto kind = random_.below(3);
  cluster_.quorum().cut(broker.machine.id, kind != 0, kind != 1);
  cluster_.scheduler().after(Duration(random_.between(1, kCutMax.count())),
                             [this] { cluster_.quorum().heal(); });
}

/// Cuts the broker off from all other nodes, but not from clients. Other brokers may then take over
/// its partitions and groups.
void FaultInjector::isolate(SimBroker& broker) {
  note(ClusterTrouble::kIsolate);
  const NodeId self = broker.machine.id;
  for (const auto& [id, other] : cluster_.brokers()) {
    if (id == self) continue;
    cluster_.network().cut(self, id);
    cluster_.network().cut(id, self);
  }
  cluster_.quorum().cut(self, true, true);
  cluster_.scheduler().after(Duration(random_.between(1, kCutMax.count())), [this] {
    cluster_.network().heal();
    cluster_.quorum().heal();
  });
}

void FaultInjector::alter_min_isr() {
  if (may_have_lost_records()) return;
  note(ClusterTrouble::kMinIsr);
  controller::AlterConfigs alter;
  auto& resource = alter.resources.emplace_back();
  resource.name = cluster_.clients().topic;
  resource.changes.push_back(
      {"min.insync.replicas", controller::ConfigOperation::kSet,
       std::to_string(
           random_.between(1, cluster_.plan().has(ClusterTrouble::kMovePartition) ? 2 : 3))});
  cluster_.command({std::move(alter)});
}

/// Reassigns a random partition, also of an internal topic, to other, fewer or more brokers, or
/// cancels its reassignment.
void FaultInjector::move_partition() {
  if (may_have_lost_records())
    return;  // fewer replicas can lower the effective min.insync.replicas
  const auto topics = cluster_.image().topics();
  const auto& topic = *topics[random_.below(topics.size())];
  const auto place = random_.below(topic.partitions.size());
  controller::MovePartition move{topic.name, PartitionIndex(static_cast<std::int32_t>(place)),
                                 std::nullopt};
  if (!controller::is_reassigning(topic.partitions[place]) || random_.chance(2, 3)) {
    auto& replicas = move.replicas.emplace();
    for (const auto& [id, broker] : cluster_.brokers()) replicas.push_back(id);
    for (std::size_t i = replicas.size() - 1; i > 0; --i)
      std::swap(replicas[i], replicas[random_.below(i + 1)]);
    replicas.resize(std::min(replicas.size(), std::size_t{2} + random_.below(3)));
  }
  note(ClusterTrouble::kMovePartition);
  if (random_.chance(1, 4)) return send_away_and_back(topic, move.partition);
  submit_move(std::move(move));
}

/// The controller may rightly reject this: a broker is down, or the reassignment has finished.
void FaultInjector::submit_move(controller::MovePartition move) {
  cluster_.submit_if_possible({controller::MovePartitions{{std::move(move)}}});
}

/// Removes a replica and adds it back so soon that some nodes never see the removal.
void FaultInjector::send_away_and_back(const controller::Topic& topic, PartitionIndex partition) {
  std::vector<NodeId> replicas =
      topic.partitions[static_cast<std::size_t>(partition.value())].replicas;
  controller::MovePartition back{topic.name, partition, replicas};
  if (replicas.size() < 3) return;
  replicas.erase(replicas.begin() + static_cast<std::ptrdiff_t>(random_.below(replicas.size())));
  submit_move({topic.name, partition, std::move(replicas)});
  cluster_.scheduler().after(Duration(random_.between(0, 40'000'000)),
                             [this, back = std::move(back)] { submit_move(back); });
}

void FaultInjector::delete_records() {
  const auto& ids = cluster_.partitions();
  const std::size_t i = random_.below(ids.size());
  // Perhaps inside of a batch.
  const Offset read = std::max(Offset(0), workload_.consumer(i).position() - random_.between(0, 4));
  const Offset upto = std::min(read, cluster_.oracle().first_unanswered(ids[i]));
  note(ClusterTrouble::kDeleteRecords);
  cluster_.oracle().allow_start(ids[i], upto);
  workload_.consumer(i).delete_records(upto);
}

void FaultInjector::heal() {
  cluster_.say("everything is healed");
  is_active_ = false;
  cluster_.network().heal();
  cluster_.quorum().heal();
  cluster_.quorum().set_lost(0);
  for (auto& [id, broker] : cluster_.brokers()) {
    broker.machine.sync_max = kHealthySync;
    broker.machine.disk->set_capacity(std::nullopt);
    broker.machine.disk->stop_failing();
  }
  maybe_leave_one_down();
  for (auto& [id, broker] : cluster_.brokers()) cluster_.start(broker);
}

/// With min.insync.replicas=2, any two of three replicas are enough, as long as no disk lacks
/// records.
void FaultInjector::maybe_leave_one_down() {
  const auto states = cluster_.all_states();
  const bool are_enough =
      cluster_.oracle().min_isr() == 2 &&
      std::all_of(states.begin(), states.end(), [](const auto& each) {
        return each.min_isr == 2 && each.replicas.size() >= 3 && !controller::is_reassigning(each);
      });
  // A command in flight may lower min.insync.replicas, and then two are not enough.
  if (!cluster_.plan().heals_few || !are_enough || loss_ || cluster_.has_commands_in_flight())
    return;
  auto one = cluster_.brokers().begin();
  std::advance(one, static_cast<std::ptrdiff_t>(random_.below(cluster_.brokers().size())));
  cluster_.say(fmt::format("node {} stays away", one->first.value()));
  one->second.stays_away = true;
  cluster_.crash(one->second, Death::kPowerCut);
}

}  // namespace millrace::sim
