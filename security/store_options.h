#pragma once

#include <string>

namespace millrace {

/// The source of certificates: a file or PEM text. `setting` is the name that messages use for it.
struct TlsStoreOptions {
  std::string file;
  std::string pem;  // instead of a file; for a key store, the chain and the key
  std::string password;
  std::string key_password;
  std::string setting;

  [[nodiscard]] bool is_set() const { return !file.empty() || !pem.empty(); }
};

}  // namespace millrace
