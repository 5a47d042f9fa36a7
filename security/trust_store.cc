#include "security/trust_store.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "security/openssl_handles.h"

namespace millrace {
namespace {

/// Returns 1 if `issuer` has signed `certificate`, and otherwise 0. Replaces OpenSSL's default
/// issuer check, which compares only names and key identifiers, and so cannot distinguish two CAs
/// with the same name if the key identifiers are missing.
int has_signed(X509_STORE_CTX* /*context*/, X509* certificate, X509* issuer) {
  ERR_set_mark();
  const bool signs = X509_check_issued(issuer, certificate) == X509_V_OK &&
                     X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
  ERR_pop_to_mark();
  return signs ? 1 : 0;
}

}  // namespace

void trust_as_java_does(X509_STORE* store) {
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  X509_STORE_set_check_issued(store, &has_signed);
}

/// This function has to check the validity period of `der` itself. OpenSSL reports
/// UNABLE_TO_GET_ISSUER_CERT only for a certificate from the trust store. Once that error is
/// cleared, OpenSSL still checks the signatures and the host name, but not that certificate's
/// dates.
std::optional<std::string> verify_as_java_does(int& error, std::string_view der) {
  if (error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
    const Certificate trusted(d2i_X509(nullptr, &bytes, static_cast<long>(der.size())));
    if (trusted && X509_cmp_timeframe(nullptr, X509_get0_notBefore(trusted.get()),
                                      X509_get0_notAfter(trusted.get())) == 0)
      error = X509_V_OK;
  }
  if (error == X509_V_OK) return std::nullopt;
  return X509_verify_cert_error_string(error);
}

}  // namespace millrace
