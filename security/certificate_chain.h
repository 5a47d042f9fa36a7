#pragma once

#include <openssl/x509.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "security/openssl_handles.h"

/// Verifies certificates as a TLS handshake does. Used for this node's own certificate files, and
/// for the certificates that other nodes and clients present.
namespace millrace {

/// The side of a TLS connection that presents a certificate. A node is both server and client to
/// the other nodes.
enum class TlsRole { kServer, kClient };

/// The result of verifying a certificate chain.
struct ChainVerdict {
  int error = X509_V_OK;     // OpenSSL's verification error code
  Certificate at;            // the certificate that the error is about; null if there is no error
  TimestampMs expires_at{};  // the earliest expiry among the certificates up to the CA

  [[nodiscard]] bool holds() const { return error == X509_V_OK; }
};

/// Verifies that `chain` (leaf certificate first) leads to a CA in `ca`, is valid for `role` at
/// time `now`, and has keys and signatures as strong as OpenSSL's configuration requires. Skips the
/// key usage check if `role` is not set, and the date check if `now` is not set. Requires: `chain`
/// is not empty.
ChainVerdict verify_chain(const std::vector<Certificate>& chain, const std::vector<Certificate>& ca,
                          std::optional<TlsRole> role, std::optional<TimestampMs> now);

/// The URIs among the subject alternative names.
std::vector<std::string> subject_alt_uris(const X509& certificate);
std::string common_name(const X509& certificate);
/// Formats a certificate's date, for example as "Dec 23 06:00:00 2026 GMT".
std::string date_text(const ASN1_TIME* time);
/// Converts a date in a certificate. Returns nothing if the date is invalid.
std::optional<TimestampMs> timestamp_from_asn1(const ASN1_TIME* time);

}  // namespace millrace
