#pragma once

#include <string>

namespace millrace::cli {

/// The SASL credentials of this command. Secret.
struct SaslOptions {
  std::string mechanism;  // PLAIN, or one of scram_mechanisms()
  std::string user;
  std::string password;
};

}  // namespace millrace::cli
