#pragma once

#include <openssl/x509.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "security/openssl_handles.h"

/// Verifies certificates as a TLS handshake does: those in the files of this node, and those that
/// other nodes and clients present.
namespace millrace {

/// Each connection has a server and a client, and every node is both to the others.
enum class TlsRole { kServer, kClient };

/// The result of verifying a certificate chain.
struct ChainVerdict {
  int error = X509_V_OK;     // of OpenSSL
  Certificate at;            // the certificate that the error is about; null if there is no error
  TimestampMs expires_at{};  // the earliest expiry among the certificates up to the CA

  [[nodiscard]] bool holds() const { return error == X509_V_OK; }
};

/// Whether `chain`, the certificate first, leads up to one of `ca` and may be used in `role`, with
/// keys and signatures as strong as OpenSSL's configuration asks for. Without `role` any use will
/// do, and without `now` any date. Requires: `chain` is not empty.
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
