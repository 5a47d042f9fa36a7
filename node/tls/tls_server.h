#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "node/tls/tls_options.h"
#include "security/certificate_chain.h"

namespace millrace::node {

/// The TLS context for new connections of a listener, built from one version of its files.
/// Immutable; any thread.
struct TlsServer {
  std::shared_ptr<SSL_CTX> context;
  std::optional<PrincipalRules> principal_rules;  // unset if SASL authenticates the client
  Certificate certificate;
  TimestampMs expires_at;  // the earliest expiry in the chain that is sent to clients
  /// The chain's last certificate expired before the first was issued; `expires_at` ignores it.
  bool ends_in_outdated_certificate = false;
  std::size_t intermediates = 0;  // certificates of the chain between the first and a root
};

/// What the stores of a listener hold.
struct TlsBytes {
  std::string key_store;
  std::string trust_store;  // empty: none

  friend bool operator==(const TlsBytes&, const TlsBytes&) = default;
};

/// Errors: those of read_store.
Result<TlsBytes> read_tls_bytes(const TlsOptions& options);

/// Errors: kInvalidConfig, one sentence that names the setting.
Result<std::shared_ptr<const TlsServer>> make_tls_server(const TlsOptions& options,
                                                         const TlsBytes& bytes);

/// Returns the principal of the client's certificate after a handshake, or nothing if the client
/// has no certificate or SASL authenticates it. Errors: kPermission; close the connection.
Result<std::optional<std::string>> client_principal(const TlsServer& server, const SSL& connection);

/// Whether clients that check the name of the host accept the certificate for it.
bool is_certified_for(const X509& certificate, const std::string& host);

}  // namespace millrace::node
