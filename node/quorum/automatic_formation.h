#pragma once

#include <optional>
#include <string>

#include "node/lease/peer_monitor.h"
#include "raft/voter_set.h"

namespace millrace::node {

/// How nodes that were formatted with --automatic begin a quorum
/// (docs/decisions/0035-two-histories-never-join.md).

/// Returns the voters with which `self` has to begin the metadata log now. That is so if it is the
/// first voter with the lowest id, all first voters are empty, and no node in reach knows a quorum.
std::optional<raft::VoterSet> voters_to_form(const raft::Replica& self, const PeerMonitor& peers);

/// Why this node is part of no working quorum, if the cause is an empty or foreign directory; else
/// an empty text.
std::string formation_obstacle(const PeerMonitor& peers);

}  // namespace millrace::node
