#pragma once

#include "node/assembly/broker_life.h"
#include "node/metadata_log/first_users.h"

/// The requests of a newly formatted node to the controller. They block the thread that starts the
/// node.
namespace millrace::node {

/// Sends the credentials of `file`, and removes it once the controller has accepted them. After a
/// crash in between they are sent again, to no effect.
Status create_first_users(BrokerLife& life, const FirstUsers& file);

/// A first voter that has joined an existing cluster requests a vote in place of its predecessor.
/// Requires: it is registered, which shows that the predecessor does not run.
Status take_first_vote(BrokerLife& life, const raft::Replica& self, const raft::VoterSet& voters,
                       std::size_t first_voter_count);

}  // namespace millrace::node
