#include "raft/election.h"

#include <limits>

#include "raft/limits.h"
#include "raft/raft.h"
#include "tests/support/catch.h"
#include "tests/unit/raft/replicas.h"

namespace millrace::raft {
namespace {

constexpr Term kLastTerm{std::numeric_limits<std::int32_t>::max()};

/// The only voter, in a term that another replica told it.
Raft only_voter(Term term) {
  Config config;
  config.self = replica(1);
  Found found;
  found.hard = {term, kNobody};
  found.log.voters = VoterHistory(VoterSet({config.self}), Offset(0));
  return {config, found, 1, MonotonicTime()};
}

Raft one_of_three_voters(std::int32_t id) {
  Config config;
  config.self = replica(id);
  Found found;
  found.hard = {Term(0), kNobody};
  found.log.voters = VoterHistory(VoterSet({replica(1), replica(2), replica(3)}), Offset(0));
  return {config, found, static_cast<std::uint64_t>(id), MonotonicTime()};
}

/// Completes the saves of `from`, and delivers its messages for `to`. Other messages are lost.
void save_and_deliver(Raft& from, Raft& to, MonotonicTime now) {
  const Output output = from.take_output();
  for (const Save& save : output.saves) from.step(Saved{save.number}, now);
  for (const Message& message : output.messages) to.step(message, now);
}

}  // namespace

TEST_CASE("nobody campaigns beyond the last term") {
  auto raft = only_voter(kLastTerm);
  for (int second = 1; second < 10; ++second)
    raft.tick(MonotonicTime() + std::chrono::seconds(second));
  REQUIRE(raft.term() == kLastTerm);
  raft.step(Message{replica(2), replica(1), TimeoutNow{kLastTerm}},
            MonotonicTime() + std::chrono::seconds(10));
  REQUIRE(raft.term() == kLastTerm);
  REQUIRE(raft.role_name() == "follower");
}

TEST_CASE("a voter with a stalled save drops messages beyond the limit, and an election follows") {
  Raft candidate = one_of_three_voters(1);
  Raft stalled = one_of_three_voters(2);
  MonotonicTime now;
  // Voter 3 fills the queue of replies, and is silent from then on.
  for (std::size_t i = 0; i < kHeldMessagesMax + 10; ++i)
    stalled.step(Message{replica(3), replica(2), VoteRequest{Term(1), false, {}, false}}, now);
  const Output waiting = stalled.take_output();
  REQUIRE(waiting.messages.empty());
  REQUIRE(stalled.state().held.size() == kHeldMessagesMax);

  now += 2 * Config().election_timeout;
  candidate.tick(now);
  REQUIRE(candidate.role_name() == "prospective");
  save_and_deliver(candidate, stalled, now);
  for (const Save& save : waiting.saves) stalled.step(Saved{save.number}, now);
  const Output released = stalled.take_output();
  REQUIRE(released.messages.size() == kHeldMessagesMax);
  REQUIRE(released.messages.back().to == replica(3));  // the reply to voter 1 was dropped

  const MonotonicTime deadline = now + 10 * Config().election_timeout;
  while (!candidate.is_leader() && !stalled.is_leader()) {
    now += std::chrono::milliseconds(10);
    REQUIRE(now < deadline);
    candidate.tick(now);
    stalled.tick(now);
    save_and_deliver(candidate, stalled, now);
    save_and_deliver(stalled, candidate, now);
  }
}

TEST_CASE("the term before the last is no obstacle") {
  auto raft = only_voter(Term(kLastTerm.value() - 1));
  raft.tick(MonotonicTime());
  REQUIRE(raft.term() == kLastTerm);
}

}  // namespace millrace::raft
