#pragma once

#include <string>

namespace millrace::cli {

/// How this command logs in. Secret.
struct SaslOptions {
  std::string mechanism;  // PLAIN, or one of scram_mechanisms()
  std::string user;
  std::string password;
};

}  // namespace millrace::cli
