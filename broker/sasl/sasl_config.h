#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "broker/sasl/mechanism.h"

namespace millrace::broker {

/// The SASL settings of one listener.
struct SaslListener {
  std::vector<SaslMechanism> mechanisms;  // in the order in which SaslHandshake lists them
  /// The PLAIN users that the configuration defines, with their passwords. Secret.
  std::map<std::string, std::string, std::less<>> plain_users;
  /// connections.max.reauth.ms by mechanism. Without an entry, a session lasts as long as its
  /// connection.
  std::map<SaslMechanism, Duration> session_lifetimes;

  [[nodiscard]] std::optional<Duration> session_lifetime_max(SaslMechanism mechanism) const {
    const auto found = session_lifetimes.find(mechanism);
    return found == session_lifetimes.end() ? std::nullopt : std::optional(found->second);
  }
};

/// The SASL settings that all shards of a node share. Immutable; outlives the shards.
struct SaslConfig {
  std::map<std::string, SaslListener, std::less<>> listeners;  // only those that use SASL
  /// Random bytes of this process, from which nonces and the salts of unknown users are derived.
  /// Secret.
  std::string secret;
  /// The delay of the response to a failed login: connection.failed.authentication.delay.ms.
  Duration failed_authentication_delay = std::chrono::milliseconds(100);
};

}  // namespace millrace::broker
