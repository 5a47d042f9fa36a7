#pragma once

#include <openssl/x509.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "security/openssl_handles.h"

/// Certificates as a TLS handshake judges them: for the files of this node, and for what other
/// nodes and clients show.
namespace millrace {

/// Each connection has a server and a client, and every node is both to the others.
enum class TlsRole { kServer, kClient };

/// What a handshake makes of a chain.
struct ChainVerdict {
  int error = X509_V_OK;     // of OpenSSL
  Certificate at;            // the certificate that the error is about; none: all is well
  TimestampMs expires_at{};  // the first end among the certificates up to the CA

  [[nodiscard]] bool holds() const { return error == X509_V_OK; }
};

/// Whether `chain`, the certificate first, leads up to one of `ca` and may be used in `role`, with
/// keys and signatures as strong as OpenSSL's configuration asks for. Without `role` any use will
/// do, and without `now` any date. Requires: `chain` is not empty.
ChainVerdict judge_chain(const std::vector<Certificate>& chain, const std::vector<Certificate>& ca,
                         std::optional<TlsRole> role, std::optional<TimestampMs> now);

/// The URIs among the subject alternative names.
std::vector<std::string> subject_alt_uris(const X509& certificate);
std::string common_name(const X509& certificate);
/// "Dec 23 06:00:00 2026 GMT".
std::string date_text(const ASN1_TIME* time);
/// Of a date that a certificate has; nothing where it cannot be read.
std::optional<TimestampMs> moment_of(const ASN1_TIME* time);

}  // namespace millrace
