// Six nodes in three zones whose disks are emptied and formatted again, also most of them at once,
// while nodes restart and links are cut. It checks H1 to H3 of docs/invariants.md with the real
// Raft core and the real rule of automatic formation.
//
//   sim_history [--from SEED] [--seeds N]
//   sim_history_planted --mutants

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <deque>
#include <functional>
#include <set>

#include "node/quorum/automatic_formation.h"
#include "raft/planted.h"
#include "raft/raft.h"
#include "tests/support/quorum/replica_disk.h"

namespace millrace::sim {
namespace {

constexpr Duration kTick = std::chrono::milliseconds(50);
constexpr int kNodes = 6;
constexpr int kRounds = 10;
constexpr std::array kFirstVoters{NodeId(1), NodeId(2), NodeId(3)};

struct Violation {
  std::string what;
};

/// The only content of a command is the history id of the leader that has proposed it.
Uuid history_of(const raft::Entry& entry) {
  const auto* command = std::get_if<raft::Command>(&entry.body);
  return command == nullptr ? Uuid() : Uuid::parse(as_text(command->bytes.view())).value();
}

/// The id in the first command below `end`; zero if there is none.
Uuid history_below(const ReplicaDisk& disk, Offset end) {
  for (const raft::Entry& entry : disk.entries()) {
    if (entry.offset < end && !history_of(entry).is_zero()) return history_of(entry);
  }
  return {};
}

/// Disks and messages take no time.
class HistoryWorld {
 public:
  explicit HistoryWorld(std::uint64_t seed) : random_(seed), is_automatic_(random_.chance(1, 2)) {
    for (const NodeId id : kFirstVoters)
      listed_.push_back({id, DirectoryId(Uuid::random(random_))});
    for (int id = 1; id <= kNodes; ++id) format(nodes_[NodeId(id)], NodeId(id));
  }

  void run() {
    for (auto& [id, node] : nodes_) start(node);
    pass(std::chrono::seconds(15));
    for (const auto& [id, node] : nodes_) {
      if (node.history.is_zero())
        throw Violation{fmt::format("H3: node {} is in no cluster", id.value())};
    }
    for (int round = 0; round < kRounds; ++round) {
      inject_faults();
      pass(std::chrono::seconds(random_.between(1, 15)));
    }
  }

 private:
  struct Node {
    raft::Replica self;
    ReplicaDisk disk{raft::VoterSet()};
    Uuid history;  // of the first command that was committed on this disk
    IncarnationId incarnation;
    std::unique_ptr<raft::Raft> core;  // null while the node is down, like the monitor
    std::unique_ptr<node::PeerMonitor> monitor;
  };

  static bool is_first_voter(NodeId id) { return std::ranges::count(kFirstVoters, id) > 0; }

  void format(Node& node, NodeId id) {
    node = Node();
    node.self = {id, DirectoryId(Uuid::random(random_))};
    if (is_automatic_ || !is_first_voter(id)) return;
    node.self = *std::ranges::find(listed_, id, &raft::Replica::id);
    node.disk = ReplicaDisk(raft::VoterSet(listed_));
  }

  void start(Node& node) {
    raft::Found found = node.disk.found();
    found.history = history_below(node.disk, found.log.settled_end);
    node.core =
        std::make_unique<raft::Raft>(raft::make_config(node.self, {}), found, random_.next(), now_);
    node.incarnation = IncarnationId(Uuid::random(random_));
    node.monitor = std::make_unique<node::PeerMonitor>(
        node.self.id, node.incarnation, [this, &node](NodeId to, const node::PeerStatus& status) {
          send(node, to, [this, &node, status](Node& receiver) {
            receiver.monitor->on_status(node.self, node.incarnation, status, now_);
          });
        });
  }

  void inject_faults() {
    cuts_.clear();
    const bool has_cuts = random_.chance(1, 2);
    const bool loses_disks = random_.chance(1, 3);
    for (auto& [id, node] : nodes_) {
      if (loses_disks && random_.chance(2, 3)) format(node, id);
      if (random_.chance(1, 3)) node.core.reset();
      if (!node.core && random_.chance(2, 3)) start(node);
      for (const auto& [other, unused] : nodes_) {
        if (has_cuts && id.value() % 3 != other.value() % 3 && random_.chance(1, 4))
          cuts_.emplace(id, other);
      }
    }
  }

  void pass(Duration time) {
    for (const auto end = now_ + time; now_ < end; now_ += kTick) {
      for (auto& [id, node] : nodes_) {
        if (node.core) tick(node);
      }
      for (; !in_flight_.empty(); in_flight_.pop_front()) in_flight_.front()();
    }
  }

  /// As node/assembly/cluster_member and node/quorum/quorum_host do.
  void tick(Node& node) {
    raft::Raft& core = *node.core;
    core.tick(now_);
    const bool is_due = random_.chance(1, 10);
    for (const auto& [id, other] : nodes_) {
      if (!is_due || !other.core || &other == &node) continue;
      node.monitor->watch(id, now_);
      if (!core.leader())
        core.step(raft::Message{other.self, node.self, raft::LeaderHint{core.term(), other.self}},
                  now_);
    }
    node::PeerMonitor::QuorumState state{.knows_quorum =
                                             node.disk.end() > Offset(0) || !core.voters().empty()};
    if (is_automatic_ && is_first_voter(node.self.id))
      state.first_voters.assign(kFirstVoters.begin(), kFirstVoters.end());
    node.monitor->tick(std::move(state), now_);
    if (auto voters = node::voters_to_form(node.self, *node.monitor))
      form(node, std::move(*voters));
    if (is_due && core.is_leader() && core.committed_end() == node.disk.end()) {
      const Uuid id = node.history.is_zero() ? Uuid::random(random_) : node.history;
      CHECK(core.propose(SharedBytes::copy_of(as_bytes(id.to_string())), now_));
    }
    carry_out(node);
  }

  void form(Node& founder, raft::VoterSet voters) {
    for (const NodeId id : kFirstVoters) {
      if (!nodes_.at(id).history.is_zero())
        throw Violation{
            fmt::format("H2: a cluster forms although node {} has metadata", id.value())};
    }
    founder.core->form(std::move(voters), now_);
  }

  void send(const Node& from, NodeId to, std::function<void(Node&)> deliver) {
    Node& receiver = nodes_.at(to);
    if (!receiver.core || cuts_.contains({from.self.id, to})) return;
    in_flight_.emplace_back([&receiver, deliver = std::move(deliver)] { deliver(receiver); });
  }

  void carry_out(Node& node) {
    for (bool has_saved = true; has_saved;) {
      if (node.history.is_zero()) {
        node.history = history_below(node.disk, node.core->committed_end());
        node.core->set_history(node.history);
      }
      raft::Output output = node.core->take_output();
      for (const raft::Message& message : output.messages)
        send(node, message.to.id, [this, message](Node& receiver) { step(receiver, message); });
      for (const auto& read : output.entry_reads) {
        send(node, node.self.id,
             [this, entries = node.disk.read(read, node.core->term())](Node& self) {
               step(self, entries);
             });
      }
      has_saved = !output.saves.empty();
      for (raft::Save& save : output.saves) store(node, std::move(save));
    }
  }

  void step(Node& node, const raft::Input& input) {
    node.core->step(input, now_);
    carry_out(node);
  }

  void store(Node& node, raft::Save save) {
    for (const raft::Entry& entry : save.entries) {
      if (raft::are_different_histories(node.history, history_of(entry)))
        throw Violation{fmt::format("H1: node {} appends an entry of another history at {}",
                                    node.self.id.value(), entry.offset.value())};
    }
    node.disk.submit(std::move(save));
    if (const auto done = node.disk.complete_one()) node.core->step(*done, now_);
  }

  Random random_;
  const bool is_automatic_;  // otherwise disks are formatted with the directory ids in `listed_`
  std::vector<raft::Replica> listed_;
  std::map<NodeId, Node> nodes_;
  std::set<std::pair<NodeId, NodeId>> cuts_;
  std::deque<std::function<void()>> in_flight_;
  MonotonicTime now_{std::chrono::seconds(100)};
};

/// Prints the first violation.
bool seeds_pass(std::uint64_t from, std::uint64_t count) {
  for (std::uint64_t seed = from; seed < from + count; ++seed) {
    try {
      HistoryWorld(seed).run();
    } catch (const Violation& violation) {
      fmt::print("{}\nreplay: sim_history --from {} --seeds 1\n", violation.what, seed);
      return false;
    }
  }
  fmt::print("{} seeds from {} pass\n", count, from);
  return true;
}

int main_of(int argc, char** argv) {
  CLI::App app{"Disks of a quorum that are formatted again, by seed"};
  std::uint64_t from = 1;
  std::uint64_t seeds = 3'000;
  app.add_option("--from", from, "first seed");
  app.add_option("--seeds", seeds, "how many");
#ifdef MILLRACE_PLANTED_BUGS
  app.add_flag("--mutants")->description("each planted bug has to fail a seed")->required();
  CLI11_PARSE(app, argc, argv);
  for (const raft::Bug bug : {raft::Bug::kHistoryIgnored, raft::Bug::kMajorityForms}) {
    raft::the_planted_bug = bug;
    if (seeds_pass(from, seeds)) return 1;
  }
  return 0;
#else
  CLI11_PARSE(app, argc, argv);
  return seeds_pass(from, seeds) ? 0 : 1;
#endif
}

}  // namespace
}  // namespace millrace::sim

int main(int argc, char** argv) {
  return millrace::sim::main_of(argc, argv);
}
