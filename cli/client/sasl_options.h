#pragma once

#include <memory>
#include <string>

namespace millrace::cli {

class TokenSource;

/// The SASL credentials of this command. Secret.
struct SaslOptions {
  std::string mechanism;  // PLAIN, OAUTHBEARER, or one of scram_mechanisms()
  std::string user;
  std::string password;
  std::shared_ptr<TokenSource> tokens{};  // of OAUTHBEARER, instead of user and password
};

}  // namespace millrace::cli
