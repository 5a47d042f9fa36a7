#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/sasl/bearer_token.h"
#include "broker/sasl/credential_lookup.h"
#include "broker/sasl/password_check.h"

namespace millrace::broker {

/// The user as which a client has authenticated.
struct AuthenticatedUser {
  std::string user;
  /// The credentials in the metadata that the client has used: two if a PLAIN password matches both
  /// hashes, none for a user from the configuration. The session is revoked when any of them
  /// changes.
  std::vector<UsedCredential> credentials;
  /// How long an access token stays valid. Not set for a password.
  std::optional<Duration> lifetime{};
};

/// Why authentication has failed, for the operator's log. Contains no secrets.
struct SaslFailure {
  std::string user;  // as claimed by the client; empty if it has sent no name yet
  std::string reason;
  /// Whether the client may see the reason: true for a fault in its token, false if the reason
  /// would reveal which users exist.
  bool is_visible_to_client = false;
  /// The node could not check the credentials. It closes the connection without an error, because
  /// clients give up after an error.
  bool is_temporary = false;
};

/// The exchange continues: the client has to respond to this token.
struct SaslChallenge {
  std::string token;
};
/// The exchange has succeeded. `token` is the last token that the server sends to the client.
struct SaslSuccess {
  std::string token;
  AuthenticatedUser login;
};
/// The result of processing a client's token. A job means that the node has to check a password or
/// an access token first.
using SaslStep = std::variant<SaslChallenge, SaslSuccess, SaslFailure, PasswordJob, BearerTokenJob>;

}  // namespace millrace::broker
