#include "raft/election.h"

#include <algorithm>
#include <limits>

#include "base/check.h"
#include "raft/planted.h"
#include "raft/replication.h"

namespace millrace::raft {
namespace {

constexpr int kVoteTimeoutDoublingsMax = 3;
/// Between the campaigns of two voters whose leader is known to be gone.
constexpr Duration kCampaignTurn = std::chrono::milliseconds(100);

/// Requires: has_live_leader().
Replica known_leader(const State& state) {
  const auto* follower = std::get_if<Follower>(&state.role);
  return follower == nullptr ? state.config.self : *follower->leader;
}

/// Whom an uncommitted set removes may have the only log that a majority votes for, and that set
/// needs a leader to be committed or cut off (thesis 4.2.2).
bool may_be_needed(const State& state) {
  if (is_voter(state)) return true;
  const auto& sets = state.log.voters();
  return sets.latest_end() > state.log.committed_end() &&
         sets.at(sets.latest_end() - 1).contains(state.config.self) &&
         !planted(Bug::kRemovedGivesUp);
}

/// Whether this replica has nothing to compare a candidate's log with. Where that log is empty the
/// quorum begins.
bool is_blind(const State& state, LogPosition last) {
  return state.hard.fresh && last.end > Offset(0) && !planted(Bug::kFreshVotes);
}

bool may_campaign(const State& state) {
  return may_be_needed(state) && !is_blind(state, state.log.last()) && !state.installing &&
         !disk_stalls(state) && !state.log.saves.has_unsaved_hard_state() && has_next_term(state);
}

void ask_voters(State& state, const VoteRequest& request) {
  for (const Replica& voter : voters(state)) {
    if (voter != state.config.self) send(state, voter, request);
  }
}

/// What the votes so far mean.
void count_votes(State& state) {
  if (auto* prospective = std::get_if<Prospective>(&state.role)) {
    switch (prospective->ballot.outcome(voters(state))) {
      case Ballot::Outcome::kWon:
        return become_candidate(state, false);
      case Ballot::Outcome::kLost:
        return become_follower(state, state.hard.term, std::nullopt);
      case Ballot::Outcome::kOpen:
        return;
    }
  }
  if (auto* candidate = std::get_if<Candidate>(&state.role)) {
    switch (candidate->ballot.outcome(voters(state))) {
      case Ballot::Outcome::kWon:
        return become_leader(state);
      case Ballot::Outcome::kLost:
        return become_follower(state, state.hard.term, std::nullopt);
      case Ballot::Outcome::kOpen:
        return;
    }
  }
}

/// A replica that knows no leader asks around, and so does one that may not campaign.
void look_for_leader(State& state, Follower& follower) {
  follower.deadline = election_deadline(state, state.config.election_jitter);
  follower.leader.reset();
  for (const Replica& voter : voters(state)) {
    if (voter != state.config.self) send(state, voter, Hello{state.hard.term, state.log.last()});
  }
}

}  // namespace

bool has_live_leader(const State& state) {
  if (std::holds_alternative<Leader>(state.role)) return true;
  const auto* follower = std::get_if<Follower>(&state.role);
  return follower != nullptr && follower->leader &&
         state.now - follower->heard < state.config.election_timeout;
}

bool has_next_term(const State& state) {
  return state.hard.term < Term(std::numeric_limits<std::int32_t>::max());
}

void tick_election(State& state) {
  const auto due = [&](MonotonicTime deadline) { return state.now >= deadline; };
  if (auto* follower = std::get_if<Follower>(&state.role)) {
    if (!due(follower->deadline)) return;
    if (!may_campaign(state)) return look_for_leader(state, *follower);
    return planted(Bug::kPreVoteSkipped) ? become_candidate(state, false)
                                         : become_prospective(state);
  }
  const auto* prospective = std::get_if<Prospective>(&state.role);
  const auto* candidate = std::get_if<Candidate>(&state.role);
  // The vote requests leave only when the candidate's own vote is durable.
  if (candidate != nullptr && state.log.saves.has_unsaved_hard_state()) return;
  if ((prospective != nullptr && due(prospective->deadline)) ||
      (candidate != nullptr && due(candidate->deadline))) {
    if (candidate != nullptr)
      state.timed_out_elections = std::min(state.timed_out_elections + 1, kVoteTimeoutDoublingsMax);
    if (may_campaign(state)) return become_prospective(state);
    become_follower(state, state.hard.term, std::nullopt);
  }
}

void on_replica_gone(State& state, const Replica& gone) {
  auto* follower = std::get_if<Follower>(&state.role);
  if (follower == nullptr || follower->leader != gone) return;
  follower->leader.reset();
  const auto turn = std::count_if(
      voters(state).begin(), voters(state).end(),
      [&](const Replica& voter) { return voter < state.config.self && voter != gone; });
  follower->deadline = std::min(follower->deadline, state.now + turn * kCampaignTurn);
}

void become_prospective(State& state) {
  Prospective prospective;
  prospective.deadline = election_deadline(state, state.config.election_jitter);
  prospective.ballot.count(state.config.self, Vote::kGranted);
  state.role = std::move(prospective);
  ask_voters(state, {state.hard.term + 1, true, state.log.last(), false});
  count_votes(state);
}

void become_candidate(State& state, bool transfer) {
  CHECK(has_next_term(state));
  state.hard = {state.hard.term + 1, state.config.self};
  Candidate candidate;
  candidate.deadline =
      election_deadline(state, state.config.vote_timeout * (1 << state.timed_out_elections));
  candidate.transfer = transfer;
  candidate.vote_number = save_hard_state(state);
  state.role = std::move(candidate);
  ask_voters(state, {state.hard.term, false, state.log.last(), transfer});
  if (planted(Bug::kVoteNotSynced)) on_own_vote_saved(state);
}

void on_hard_state_saved(State& state, Duration took) {
  // A voter has to finish its current save, and then saves the term and its vote.
  constexpr int kSavesPerVote = 3;
  if (took < state.config.heartbeat_interval) return;
  took = std::min(took, 2 * state.config.save_timeout);
  const Duration jitter(state.random.between(0, 2 * took.count()));
  if (auto* candidate = std::get_if<Candidate>(&state.role)) {
    candidate->deadline = std::max(
        candidate->deadline, state.now + state.config.vote_timeout + kSavesPerVote * took + jitter);
  } else if (auto* follower = std::get_if<Follower>(&state.role);
             follower != nullptr && !follower->leader && state.hard.voted_for != kNobody) {
    follower->deadline =
        std::max(follower->deadline, state.now + state.config.election_timeout + jitter);
  }
}

void on_own_vote_saved(State& state) {
  auto* candidate = std::get_if<Candidate>(&state.role);
  if (candidate == nullptr) return;
  if (state.log.saves.saved() < candidate->vote_number && !planted(Bug::kVoteNotSynced)) return;
  candidate->ballot.count(state.config.self, Vote::kGranted);
  count_votes(state);
}

void on_vote_request(State& state, const Replica& from, const Replica& to, const VoteRequest& m) {
  // Whoever asks means the voter that this node was with another disk.
  if (to != state.config.self && !planted(Bug::kDirectoryIgnored)) return;
  const bool log_is_good = m.last >= state.log.last() || planted(Bug::kStaleLogElected);
  const bool blind = is_blind(state, m.last);
  const auto vote_if = [blind](bool granted) {
    if (!granted) return Vote::kRefused;
    return blind ? Vote::kGrantedBlindly : Vote::kGranted;
  };
  if (m.pre) {
    const bool live = has_live_leader(state);
    const bool granted = m.term > state.hard.term && !live && log_is_good;
    // It may have lost its vote without knowing: then only the leader can tell it.
    if (live) send(state, from, LeaderHint{state.hard.term, known_leader(state)});
    return send(state, from, VoteReply{granted ? m.term : state.hard.term, true, vote_if(granted)});
  }
  if (m.term < state.hard.term) return send(state, from, VoteReply{state.hard.term});
  // A replica that was removed or cut off does not disturb those who have a leader.
  if (m.term > state.hard.term && has_live_leader(state) && !m.transfer &&
      !planted(Bug::kPreVoteSkipped))
    return;
  if (m.term > state.hard.term) become_follower(state, m.term, std::nullopt);
  const bool free =
      state.hard.voted_for == kNobody || state.hard.voted_for == from || planted(Bug::kVotesTwice);
  const bool granted = free && log_is_good && !state.installing;
  if (granted && state.hard.voted_for != from) {
    state.hard = {state.hard.term, from, blind};
    save_hard_state(state);
  }
  if (auto* follower = std::get_if<Follower>(&state.role); granted && follower != nullptr)
    follower->deadline = election_deadline(state, state.config.election_timeout);
  send(state, from, VoteReply{state.hard.term, false, vote_if(granted)});
}

void on_vote_reply(State& state, const Replica& from, const VoteReply& m) {
  const bool promise = m.pre && m.vote != Vote::kRefused;  // of a term that has not begun
  if (m.term > state.hard.term && !promise) {
    return become_follower(state, m.term, std::nullopt);
  }
  auto* prospective = std::get_if<Prospective>(&state.role);
  auto* candidate = std::get_if<Candidate>(&state.role);
  if (m.pre && prospective != nullptr) {
    if (promise && m.term != state.hard.term + 1) return;  // of an earlier try
    prospective->ballot.count(from, m.vote);
  } else if (!m.pre && candidate != nullptr && m.term == state.hard.term) {
    candidate->ballot.count(from, m.vote);
  } else {
    return;
  }
  count_votes(state);
}

}  // namespace millrace::raft
