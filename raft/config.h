#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "raft/voter_set.h"

namespace millrace::raft {

/// What one replica is told when it starts. All durations are of the monotonic clock.
struct Config {
  Replica self;

  /// A follower campaigns when it has not heard from the leader for this long, plus the jitter.
  /// Until then it elects nobody else. At least three heartbeats.
  Duration election_timeout = std::chrono::milliseconds(500);
  /// A random time below this is added to each wait for an election. A replica without a leader
  /// repeats its pre-vote after one to two times this.
  Duration election_jitter = std::chrono::milliseconds(500);
  /// How long a candidate waits for votes. The time doubles with each election that times out.
  Duration vote_timeout = std::chrono::milliseconds(500);
  /// A leader resigns when a majority has not responded for this long.
  Duration resign_timeout = std::chrono::milliseconds(500);
  /// Between two messages of a leader to a follower.
  Duration heartbeat_interval = std::chrono::milliseconds(100);
  /// A save that takes longer keeps a replica from campaigning, and makes a leader resign if
  /// another voter's disk is far faster. At least election_timeout.
  Duration save_timeout = std::chrono::milliseconds(1'000);
  /// A replica without a vote that is not heard of for so long is forgotten.
  Duration observer_timeout = std::chrono::seconds(10);

  /// Errors: kInvalidArgument, names the field and what it must agree with.
  [[nodiscard]] Status validate() const;
};

/// The values of Kafka's controller.quorum.* settings.
struct QuorumTimeouts {
  Duration fetch = std::chrono::seconds(2);
  Duration election = std::chrono::seconds(1);
  Duration election_backoff_max = std::chrono::seconds(1);
};

/// Returns a valid configuration. Timeouts that are too short to work are raised to their minimum.
Config make_config(const Replica& self, const QuorumTimeouts& timeouts);

}  // namespace millrace::raft
