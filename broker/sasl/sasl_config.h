#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "broker/sasl/mechanism.h"

namespace millrace::broker {

/// How clients log in at one listener.
struct SaslListener {
  std::vector<SaslMechanism> mechanisms;  // in the order that clients are told
  /// Users of PLAIN that stand in the configuration, with their passwords. Secret.
  std::map<std::string, std::string, std::less<>> plain_users;
  /// connections.max.reauth.ms. With another mechanism a login lasts as long as its connection.
  std::map<SaslMechanism, Duration> login_times;

  [[nodiscard]] std::optional<Duration> login_time_max(SaslMechanism mechanism) const {
    const auto found = login_times.find(mechanism);
    return found == login_times.end() ? std::nullopt : std::optional(found->second);
  }
};

/// What a node's shards have to know to log clients in. Immutable; outlives them.
struct SaslConfig {
  std::map<std::string, SaslListener, std::less<>> listeners;  // those that have SASL
  /// Random bytes of this process: nonces and the salts of unknown users are made of them. Secret.
  std::string secret;
  /// connection.failed.authentication.delay.ms
  Duration refusal_delay = std::chrono::milliseconds(100);
};

}  // namespace millrace::broker
