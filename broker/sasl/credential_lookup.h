#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "controller/metadata/image.h"

namespace millrace::broker {

/// The SCRAM credential against which a client is authenticated.
struct UserCredential {
  controller::ScramId id;
  controller::ScramCredential credential;
  /// False if the user does not exist and the credential is fake. Authentication then takes the
  /// same steps as with a wrong password and always fails, so clients cannot find out which users
  /// exist.
  bool is_real = false;
};

/// Returns the user's credential, or a fake one that is derived from the node's `secret`. The salt
/// of an unknown user is therefore as stable as that of a real one, until the node restarts.
UserCredential find_user_credential(const controller::ScramCredentials& all, controller::ScramId id,
                                    std::string_view secret);

/// Identifies the credential with which a client has authenticated, to detect that it has changed.
/// The stored key changes with the password and with the salt.
struct UsedCredential {
  controller::ScramId id;
  std::string stored_key;

  friend bool operator==(const UsedCredential&, const UsedCredential&) = default;
};
/// Whether every credential of `used` is in `all`, with the same stored key.
bool are_credentials_current(const std::vector<UsedCredential>& used,
                             const controller::ScramCredentials& all);

}  // namespace millrace::broker
