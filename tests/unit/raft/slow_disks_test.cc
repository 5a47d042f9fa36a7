#include <deque>
#include <map>

#include "raft/raft.h"
#include "tests/support/catch.h"
#include "tests/unit/raft/replicas.h"

namespace millrace::raft {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// Voters on a perfect network, whose disks take 0.5 to 1.5 times `save_time` for each save.
class SlowQuorum {
 public:
  SlowQuorum(std::int32_t size, std::uint64_t seed) : random_(seed) {
    std::vector<Replica> all;
    for (std::int32_t id = 1; id <= size; ++id) all.push_back(replica(id));
    for (const Replica& self : all) {
      Found found;
      found.log.voters = VoterHistory(VoterSet(all), Offset(0));
      voters.emplace(self.id, Voter{Raft(make_config(self, {}), found, random_.next(), now_)});
    }
    pass(seconds(5));
  }

  struct Voter {
    Raft raft;
    Duration save_time{1};
    std::deque<std::uint64_t> waiting{};
    std::optional<std::pair<std::uint64_t, MonotonicTime>> saving{};  // and when it ends
  };
  std::map<NodeId, Voter> voters;

  [[nodiscard]] NodeId leader() const {
    for (const auto& [id, voter] : voters) {
      if (voter.raft.is_leader()) return id;
    }
    return kNoNode;
  }
  void propose() {
    REQUIRE(voters.at(leader()).raft.propose(SharedBytes::copy_of(as_bytes("x")), now_));
  }
  void pass(Duration time) {
    for (const MonotonicTime end = now_ + time; now_ < end; now_ += milliseconds(25)) {
      for (auto& [id, voter] : voters) run(voter);
    }
  }

 private:
  void run(Voter& voter) {
    if (voter.saving && voter.saving->second <= now_)
      voter.raft.step(Saved{std::exchange(voter.saving, std::nullopt)->first}, now_);
    voter.raft.tick(now_);
    const Output output = voter.raft.take_output();
    for (const Save& save : output.saves) voter.waiting.push_back(save.number);
    if (!voter.saving && !voter.waiting.empty()) {
      const Duration took = voter.save_time * random_.between(50, 150) / 100;
      voter.saving = {std::exchange(voter.waiting, {}).back(), now_ + took};
    }
    for (const Message& message : output.messages) {
      if (voters.contains(message.to.id)) voters.at(message.to.id).raft.step(message, now_);
    }
  }

  Random random_;
  MonotonicTime now_;
};

TEST_CASE("slow disks: a leader resigns only for a voter with a far faster disk") {
  SlowQuorum quorum(3, GENERATE(range(1, 6)));
  const NodeId leader = quorum.leader();
  const Term term = quorum.voters.at(leader).raft.term();
  for (auto& [id, voter] : quorum.voters) voter.save_time = seconds(6);
  for (int i = 0; i < 10; ++i) {
    quorum.propose();
    quorum.pass(seconds(20));
  }
  REQUIRE(quorum.leader() == leader);
  REQUIRE(quorum.voters.at(leader).raft.term() == term);

  for (auto& [id, voter] : quorum.voters) voter.save_time = id == leader ? seconds(6) : seconds(0);
  quorum.propose();
  quorum.pass(seconds(3));
  REQUIRE(quorum.leader() != kNoNode);
  REQUIRE(quorum.leader() != leader);
}

TEST_CASE("slow disks: the voters replace a lost leader although a vote outlasts their timeouts") {
  SlowQuorum quorum(GENERATE(3, 5), GENERATE(range(1, 11)));
  for (auto& [id, voter] : quorum.voters) voter.save_time = seconds(2);
  quorum.voters.erase(quorum.leader());
  const int seconds_max = quorum.voters.size() == 2 ? 15 : 90;
  for (int second = 0; quorum.leader() == kNoNode; ++second) {
    REQUIRE(second < seconds_max);
    quorum.pass(seconds(1));
  }
}

}  // namespace
}  // namespace millrace::raft
