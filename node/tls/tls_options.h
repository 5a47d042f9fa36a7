#pragma once

#include <string>
#include <vector>

#include "node/tls/principal_rules.h"
#include "security/store_options.h"

namespace millrace::node {

/// Whether clients must present a certificate (ssl.client.auth).
enum class ClientAuth { kNone, kRequested, kRequired };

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
