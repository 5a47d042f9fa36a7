#include "security/trust_store.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

namespace millrace {
namespace {

/// OpenSSL's own check compares names and key identifiers, which a certificate may lack.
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

}  // namespace millrace
