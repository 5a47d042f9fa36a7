#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "node/tls/tls_options.h"
#include "security/certificate_chain.h"

namespace millrace::node {

/// What new connections of a listener are made with, out of one state of its files. Immutable; any
/// thread.
struct TlsServer {
  std::shared_ptr<SSL_CTX> context;
  std::optional<PrincipalRules> principal_rules;  // nothing: SASL tells who the client is
  Certificate certificate;
  TimestampMs expires_at;  // the first end in the chain that clients are shown
  /// The last of the chain had expired before the first was issued; `expires_at` leaves it out.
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

/// Whether clients that check the name of the host accept the certificate for it.
bool is_certified_for(const X509& certificate, const std::string& host);

}  // namespace millrace::node
