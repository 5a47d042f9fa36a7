#pragma once

#include "raft/state.h"

/// How a leader is found: pre-vote, vote, and who may get one (Raft paper 5.2 and 5.4; thesis 4.2.3
/// and 9.6; KIP-996).
namespace millrace::raft {

/// The election timer of a follower, prospective or candidate: campaigns when it is due.
void tick_election(State& state);

/// Whoever followed it waits no longer for it: the voters campaign in turn, so that they do not
/// split their votes.
void on_replica_gone(State& state, const Replica& gone);

/// Whether this replica has a leader that it heard of so recently that nobody should campaign.
[[nodiscard]] bool has_live_leader(const State& state);

/// Whether there is a term left to campaign in. Terms rise by elections alone; one that came near
/// the last was told by somebody whose memory is damaged, and beyond it no vote could be counted.
[[nodiscard]] bool has_next_term(const State& state);

/// Asks the other voters whether it would win, without disturbing anyone.
void become_prospective(State& state);
/// Begins a new term, in which this replica votes for itself. `transfer`: the leader asked for it.
/// Requires: has_next_term().
void become_candidate(State& state, bool transfer);

void on_vote_request(State& state, const Replica& from, const Replica& to, const VoteRequest& m);
void on_vote_reply(State& state, const Replica& from, const VoteReply& m);
/// The candidate's own vote counts once it is durable.
void on_own_vote_saved(State& state);

/// The disk has saved the term and the vote, which has taken `took`. The other voters' disks may be
/// as slow, so the election gets more time.
void on_hard_state_saved(State& state, Duration took);

}  // namespace millrace::raft
