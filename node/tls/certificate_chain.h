#pragma once

#include <openssl/x509.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

/// Certificates as a TLS handshake judges them: for the files of this node, and for what other
/// nodes and clients show.
namespace millrace::node {

template <auto Free>
struct FreedBy {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
using Certificate = std::unique_ptr<X509, FreedBy<X509_free>>;
using PrivateKey = std::unique_ptr<EVP_PKEY, FreedBy<EVP_PKEY_free>>;
using Bio = std::unique_ptr<BIO, FreedBy<BIO_free_all>>;
struct FreesCertificates {
  void operator()(STACK_OF(X509) * stack) const { sk_X509_pop_free(stack, X509_free); }
};
using CertificateStack = std::unique_ptr<STACK_OF(X509), FreesCertificates>;

/// What OpenSSL says of its last error, in a few words; forgets all of them.
std::string take_openssl_error();

/// Of a PEM text, in its order; none where it holds none.
std::vector<Certificate> certificates_in(std::string_view pem);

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
std::vector<std::string> uris_of(const X509& certificate);
std::string common_name(const X509& certificate);
/// "Dec 23 06:00:00 2026 GMT".
std::string date_text(const ASN1_TIME* time);
/// Of a date that a certificate has; nothing where it cannot be read.
std::optional<TimestampMs> moment_of(const ASN1_TIME* time);

}  // namespace millrace::node
