#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/ids.h"
#include "node/quorum/recent_durations.h"

namespace millrace::node {

/// What a scrape and a description show of the quorum.
struct QuorumSample {
  std::string state;  // "leader", "follower", "observer", "candidate" or "prospective"
  std::int32_t epoch = 0;
  NodeId leader = kNoNode;
  NodeId vote = kNoNode;
  std::int64_t high_watermark = 0;
  std::int64_t log_end = 0;
  std::size_t voters = 0;
  std::size_t observers = 0;                               // known to a leader
  std::uint64_t elections = 0;                             // elections that this node won
  std::uint64_t leaderships = 0;                           // seen by this node, of any leader
  std::uint64_t unplanned_elections = 0;                   // see QuorumMeter
  std::uint64_t appended = 0;                              // entries
  std::optional<RecentDurations::Summary> commit_latency;  // of a leader
  std::optional<RecentDurations::Summary> election_latency;
};

}  // namespace millrace::node
