#include "raft/config.h"

#include <algorithm>

namespace millrace::raft {

Status Config::validate() const {
  const auto bad = [](const char* what) { return fail(ErrorCode::kInvalidArgument, what); };
  if (self.id.value() < 0) return bad("self: a replica needs a node id of 0 or more");
  if (self.directory.is_zero()) return bad("self: a replica needs a directory id");
  if (heartbeat_interval <= Duration::zero()) return bad("heartbeat_interval must be above 0");
  if (election_timeout < 3 * heartbeat_interval)
    return bad("election_timeout must be at least three times heartbeat_interval");
  if (election_jitter <= Duration::zero()) return bad("election_jitter must be above 0");
  if (save_timeout < election_timeout) return bad("save_timeout must be at least election_timeout");
  if (observer_timeout < election_timeout)
    return bad("observer_timeout must be at least election_timeout");
  return {};
}

Config make_config(const Replica& self, const QuorumTimeouts& timeouts) {
  Config config;
  config.self = self;
  config.election_timeout = std::max(timeouts.fetch, 3 * config.heartbeat_interval);
  config.election_jitter = std::max(timeouts.election_backoff_max, config.heartbeat_interval) / 2;
  config.vote_timeout = std::max(timeouts.election, config.heartbeat_interval);
  config.heartbeat_interval =
      std::clamp(timeouts.fetch / 10, config.heartbeat_interval, 2 * config.heartbeat_interval);
  config.resign_timeout = config.election_timeout * 3 / 2;  // as in Kafka
  config.save_timeout = std::max(config.save_timeout, config.election_timeout);
  config.observer_timeout = std::max(config.observer_timeout, 2 * config.election_timeout);
  return config;
}

}  // namespace millrace::raft
