#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "controller/metadata/image.h"

namespace millrace::broker {

/// What a login is checked against.
struct LoginCredential {
  controller::ScramId id;
  controller::ScramCredential credential;
  /// False: there is no such user, and the credential is made up. A login with it goes the same way
  /// as one with a wrong password, and always fails: nobody learns from outside who exists.
  bool is_real = false;
};

/// `secret` is the node's own, so the salt of an unknown user is the same each time, as that of a
/// known one is; after a restart it is another one.
LoginCredential find_login_credential(const controller::ScramCredentials& all,
                                      controller::ScramId id, std::string_view secret);

/// A credential that somebody has logged in with, as far as it is needed to see whether it still
/// holds. Another password gives another key, and so does the same one with another salt.
struct UsedCredential {
  controller::ScramId id;
  std::string stored_key;

  friend bool operator==(const UsedCredential&, const UsedCredential&) = default;
};
bool still_hold(const std::vector<UsedCredential>& used, const controller::ScramCredentials& all);

}  // namespace millrace::broker
