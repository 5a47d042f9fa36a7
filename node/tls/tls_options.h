#pragma once

#include <string>
#include <vector>

#include "node/tls/principal_rules.h"

namespace millrace::node {

/// Whether clients must present a certificate (ssl.client.auth).
enum class ClientAuth { kNone, kRequested, kRequired };

/// The source of certificates: a file or PEM text. `setting` is the name that messages use for it.
struct TlsStoreOptions {
  std::string file;
  std::string pem;  // instead of a file; for a key store, the chain and the key
  std::string password;
  std::string key_password;
  std::string setting;

  [[nodiscard]] bool is_set() const { return !file.empty() || !pem.empty(); }
};

/// How a listener speaks TLS, as configured. Secrets are in here: never log it.
struct TlsOptions {
  std::string listener;
  TlsStoreOptions key_store;
  TlsStoreOptions trust_store;
  ClientAuth client_auth = ClientAuth::kNone;
  bool allows_tls12 = true;
  bool allows_tls13 = true;
  std::vector<std::string> cipher_suites;  // empty: OpenSSL's choice
  /// Unset if SASL authenticates the client.
  std::optional<PrincipalRules> principal_rules;
};

}  // namespace millrace::node
