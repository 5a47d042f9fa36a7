#include <fmt/format.h>

#include "base/check.h"
#include "tests/sim/quorum_world.h"

namespace millrace::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kTick = milliseconds(25);
/// The metadata host's interval is twice that of the quorum's.
constexpr std::uint64_t kTicksPerMetadataTick = 2;
/// A disk that is full is asked again after this long, as by node/quorum/quorum_disk ...
constexpr Duration kFullRetryInterval = milliseconds(250);
/// ... and this is so many ticks.
constexpr std::uint64_t kTicksPerLook = kFullRetryInterval / kTick;
/// Between two questions of who leads.
constexpr std::uint64_t kTicksPerLookForLeader = milliseconds(500) / milliseconds(25);
/// A node that could not start is started again.
constexpr Duration kRestartPause = seconds(1);
/// A leader steps down when it has not heard of a majority for its timeout by the slowest clock,
/// and this long.
constexpr Duration kSilence = seconds(2);
/// Snapshots are some pieces long.
constexpr std::size_t kChunkBytes = 64;
/// Applied entries after which a replica makes a snapshot, where the plan has snapshots.
constexpr std::int64_t kSnapshotEntries = 40;

}  // namespace

raft::Replica QuorumWorld::replica(std::int32_t id, int disk) {
  std::array<std::uint8_t, Uuid::kBytes> bytes{};
  bytes[0] = static_cast<std::uint8_t>(id);
  bytes[1] = static_cast<std::uint8_t>(disk);
  bytes[2] = static_cast<std::uint8_t>(disk >> 8);
  return {NodeId(id), DirectoryId(Uuid(bytes))};
}

StoredDisk QuorumWorld::new_disk(const raft::VoterSet& voters) {
  return {random_.next(), voters, kChunkBytes, &summary_.faults};
}

MonotonicTime QuorumWorld::local_time(const Node& node) const {
  return node.clock_then + (now_ - node.clock_set) * node.clock_permille / 1000;
}

void QuorumWorld::set_clock(Node& node, std::uint32_t permille) {
  node.clock_then = local_time(node);
  node.clock_set = now_;
  node.clock_permille = permille;
}

void QuorumWorld::start(Node& node) {
  ++node.life;
  node.saving = false;
  node.reads.clear();
  const auto opened = node.disk.open();
  if (!opened) return start_later(node, opened.error());
  const auto& found = *opened;
  if (!found.hard.fresh) disks_[node.self] = &node.disk.model();
  oracle_.on_restart(node.self, node.disk.model());
  const auto config =
      plan_.has_node_timeouts ? raft::make_config(node.self, {}) : raft::Config{node.self};
  node.core.emplace(config, found, random_.next(), local_time(node));
  node.save_max = trouble_ ? plan_.save_max : Duration(milliseconds(1));
  node.process = new_process(node, found.log.end);
  post(Duration(random_.between(0, kTick.count())), What::kTick, node.self.id.value());
}

/// A disk that is full may have space later, a call that failed may not fail again; one that is
/// damaged never votes any more, so its owner gives the node another.
void QuorumWorld::start_later(Node& node, const Error& error) {
  node.disk.end_process(Death::kKilled, 0);
  if (error.code == ErrorCode::kCorrupt) give_new_disk(node);
  post(kRestartPause, What::kRestart, node.self.id.value());
}

/// R9: a leader that hears of no majority stands in the way of one that would.
void QuorumWorld::check_quorum(Node& node) const {
  if (!node.core->is_leader()) return;
  const std::pair led{node.core->term(), node.core->voters()};
  if (node.led != led) {  // everybody is given time from now on
    node.led = led;
    node.led_since = now_;
  }
  std::vector<MonotonicTime> heard;
  for (const auto& voter : node.core->voters()) {
    const auto last = node.heard.find(voter.id);
    const bool self = voter.id == node.self.id;
    const bool never = last == node.heard.end() || last->second < node.led_since;
    heard.push_back(self ? now_ : never ? node.led_since : last->second);
  }
  if (now_ - raft::majority_heard(std::move(heard)) <
      kSilence + 2 * node.core->state().config.resign_timeout)
    return;
  violated_("R9: leads, and has not heard of a majority: " + node.core->describe());
}

/// As node/quorum/quorum_host: a node that knows no leader asks whom it is connected to. Its own
/// log may name voters that are gone, or none.
void QuorumWorld::look_for_leader(Node& node) {
  if (node.core->leader() || node.process->ticks % kTicksPerLookForLeader != 0) return;
  for (auto& [id, other] : nodes_) {
    if (!other.core || &other == &node || !network_.connects(node.self.id, other.self.id)) continue;
    tell(node,
         raft::Message{other.self, node.self, raft::LeaderHint{node.core->term(), other.self}});
  }
}

void QuorumWorld::crash(Node& node, Death death) {
  if (!node.core) {  // what it left in memory may still be lost
    if (death == Death::kPowerLost) node.disk.end_process(death, 0);
    return;
  }
  node.core.reset();
  node.process.reset();
  break_asks_to(node.self.id);
  node.paused_until = now_;
  node.disk.end_process(death, random_.below(node.disk.queued() + 1));
  summary_.faults.note(death == Death::kKilled ? Fault::kKilled : Fault::kPowerLost);
}

/// An empty one, and so the node is another replica. Requires: it does not run.
void QuorumWorld::give_new_disk(Node& node) {
  disks_.erase(node.self);
  node.self = replica(node.self.id.value(), ++node.disks);
  node.disk = new_disk({});
  disks_[node.self] = &node.disk.model();
}

void QuorumWorld::tick(Node& node) {
  node.core->tick(local_time(node));
  check_quorum(node);
  settle(node);
  look_for_leader(node);
  auto& process = *node.process;
  ++process.ticks;
  const bool looks = node.disk.is_full() && node.disk.idle() && process.ticks % kTicksPerLook == 0;
  if (looks && !node.disk.look_for_space()) return crash_for_a_while(node);
  if (process.ticks % kTicksPerMetadataTick == 0) {
    process.metadata.tick();
    process.broker.tick(local_time(node), *process.metadata.image());
  }
  post(kTick, What::kTick, node.self.id.value());
}

void QuorumWorld::on_saved(Node& node) {
  node.saving = false;
  const auto done = node.disk.complete_one();
  if (!done && done.error().code == ErrorCode::kNoSpace) {
    node.saving = true;
    return post(kFullRetryInterval, What::kSaved, node.self.id.value());
  }
  if (!done) return crash_for_a_while(node);
  const auto& input = *done;
  const auto* stored = input ? std::get_if<raft::SnapshotStored>(&*input) : nullptr;
  if (stored != nullptr && stored->voters) install(node);
  if (input) tell(node, *input);
  // It has taken part: if its disk was formatted again, it has everything that was lost with it.
  if (!node.disk.model().hard().fresh) disks_[node.self] = &node.disk.model();
  save_next(node);
}

void QuorumWorld::tell(Node& node, const raft::Input& input) {
  node.core->step(input, local_time(node));
  settle(node);
}

/// After every step: the oracle looks, and what the core wants is carried out.
void QuorumWorld::settle(Node& node) {
  if (node.core->is_leader()) {
    oracle_.on_leader(*node.core);
    if (std::exchange(node.led_last, node.core->term()) < node.core->term()) maybe_mute(node);
  }
  auto output = node.core->take_output();
  oracle_.on_contradictions(output);
  for (const auto& save : output.saves) {
    oracle_.on_save(*node.core, save);
    node.process->feed.on_save(save);
  }
  note_role(node);
  apply(node);
  answer(node, output);
  note_leader(node);
  carry_out(node, std::move(output));
  if (plan_.snapshots) maybe_take_snapshot(node);
}

/// Whoever proposes may do so while something is applied: what follows from it comes next.
void QuorumWorld::settle_later(Node& node) {
  if (std::exchange(node.process->settles, true)) return;
  post(node, Duration::zero(), [this, &node] {
    node.process->settles = false;
    settle(node);
  });
}

void QuorumWorld::carry_out(Node& node, raft::Output output) {
  const auto id = node.self.id.value();
  for (auto& save : output.saves) node.disk.submit(std::move(save));
  for (auto& chunk : output.chunk_saves) node.disk.submit(std::move(chunk));
  save_next(node);
  for (auto& message : output.messages) {
    oracle_.on_send(node.disk.model(), message);
    const auto delays = network_.send(message);
    if (delays.empty() || !nodes_.contains(message.to.id.value())) continue;
    const auto to = message.to.id.value();
    const auto input = std::make_shared<const raft::Input>(std::move(message));
    for (const auto delay : delays) post(delay, What::kDeliver, to, input);
  }
  const auto later = [&](raft::Input read) {
    post(Duration(random_.between(1'000, 1'000'000)), What::kRead, id,
         std::make_shared<const raft::Input>(std::move(read)));
  };
  for (const auto& read : output.entry_reads) later(node.disk.read(read, node.core->term()));
  for (const auto& read : output.chunk_reads) later(node.disk.read(read));
}

void QuorumWorld::save_next(Node& node) {
  if (node.saving || node.disk.idle()) return;
  node.saving = true;
  node.disk.begin();
  post(Duration(random_.between(50'000, node.save_max.count())), What::kSaved,
       node.self.id.value());
}

void QuorumWorld::answer(Node& node, const raft::Output& output) {
  for (const auto& read : output.reads) {
    const auto asked = node.reads.find(read.token);
    CHECK(asked != node.reads.end());
    if (read.end) oracle_.on_read(asked->second, *read.end);
    node.reads.erase(asked);
  }
}

/// One that finds no space is nobody's loss: the next comes as much later. Where a call fails the
/// process ends, by a task: whoever is here is in the middle of something.
void QuorumWorld::maybe_take_snapshot(Node& node) {
  const auto& log = node.core->state().log;
  const auto& image = node.process->metadata.image();
  const Offset end = image->end_offset();
  const auto& newest = node.disk.model().snapshot();
  Offset& tried = node.process->snapshot_tried;
  if (end - std::max(tried, newest ? newest->end : Offset(0)) < kSnapshotEntries) return;
  // The disk carries out in order: what waits was asked before.
  if (!node.disk.idle() || node.disk.model().end() < end) return;
  tried = end;
  const raft::LogPosition id{log.terms().term_before(end), end};
  const auto taken = node.disk.take_snapshot(id, log.voters().at(end), image);
  if (taken) return tell(node, *taken);
  if (taken.error().code == ErrorCode::kNoSpace) return;
  post(node, Duration::zero(), [this, &node] { crash_for_a_while(node); });
}

}  // namespace millrace::sim
