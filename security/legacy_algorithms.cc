#include "security/legacy_algorithms.h"

#include <dlfcn.h>
#include <openssl/crypto.h>
#include <openssl/provider.h>

#include <cstdlib>
#include <filesystem>

namespace millrace {
namespace {

/// The provider must match libcrypto, so the one beside the loaded library comes before the path
/// that is compiled in. They differ in the portable programs.
bool load_legacy_provider(OSSL_LIB_CTX* context) {
  Dl_info libcrypto{};
  if (std::getenv("OPENSSL_MODULES") == nullptr &&
      dladdr(OpenSSL_version(OPENSSL_VERSION), &libcrypto) != 0) {
    const auto modules = std::filesystem::path(libcrypto.dli_fname).parent_path() / "ossl-modules";
    std::error_code ignored;
    if (modules.is_absolute() && std::filesystem::is_directory(modules, ignored))
      OSSL_PROVIDER_set_default_search_path(context, modules.c_str());
  }
  return OSSL_PROVIDER_load(context, "legacy") != nullptr;
}

}  // namespace

OSSL_LIB_CTX* legacy_context() {
  static OSSL_LIB_CTX* const context = [] {
    auto* made = OSSL_LIB_CTX_new();
    OSSL_PROVIDER_load(made, "default");
    load_legacy_provider(made);  // if it is missing, newer stores can still be read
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
  return OSSL_PROVIDER_load(nullptr, "default") != nullptr && load_legacy_provider(nullptr);
}

}  // namespace millrace
