#include "security/legacy_algorithms.h"

#include <openssl/crypto.h>
#include <openssl/provider.h>

namespace millrace {

OSSL_LIB_CTX* legacy_context() {
  static OSSL_LIB_CTX* const context = [] {
    auto* made = OSSL_LIB_CTX_new();
    OSSL_PROVIDER_load(made, "default");
    OSSL_PROVIDER_load(made, "legacy");  // if it is missing, newer stores can still be read
    return made;
  }();
  return context;
}

Certificate copy_to_default_context(X509* from) {
  unsigned char* bytes = nullptr;
  const int size = i2d_X509(from, &bytes);
  const unsigned char* at = bytes;
  Certificate copy(size > 0 ? d2i_X509(nullptr, &at, size) : nullptr);
  OPENSSL_free(bytes);
  return copy;
}

PrivateKey copy_to_default_context(EVP_PKEY* from) {
  if (from == nullptr) return nullptr;
  const std::unique_ptr<PKCS8_PRIV_KEY_INFO, FreedBy<PKCS8_PRIV_KEY_INFO_free>> plain(
      EVP_PKEY2PKCS8(from));
  return PrivateKey(plain ? EVP_PKCS82PKEY(plain.get()) : nullptr);
}

bool enable_legacy_algorithms() {
  return OSSL_PROVIDER_load(nullptr, "default") != nullptr &&
         OSSL_PROVIDER_load(nullptr, "legacy") != nullptr;
}

}  // namespace millrace
