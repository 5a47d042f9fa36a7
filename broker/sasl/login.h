#pragma once

#include <string>
#include <variant>
#include <vector>

#include "broker/sasl/credential_lookup.h"
#include "broker/sasl/password_check.h"

namespace millrace::broker {

/// Who a client has shown to be.
struct Login {
  std::string user;
  /// With which credentials of the metadata: two where a password fits both; none for a user of the
  /// configuration. The login ends with the first of them that changes.
  std::vector<UsedCredential> credentials;
};

/// Why a client could not log in, for the operator: without secrets. The client learns less.
struct LoginRefusal {
  std::string user;  // as the client says; empty where it has not said it
  std::string reason;
  /// Whether the client may read the reason: what is wrong with its token, but not who exists.
  bool is_told = false;
};

/// What comes of a client's token: an answer that it has to go on from, ...
struct LoginChallenge {
  std::string token;
};
/// ... the end, ...
struct LoginDone {
  std::string token;
  Login login;
};
/// ... or a password that has to be checked first, away from the loop: PasswordJob.
using LoginStep = std::variant<LoginChallenge, LoginDone, LoginRefusal, PasswordJob>;

}  // namespace millrace::broker
