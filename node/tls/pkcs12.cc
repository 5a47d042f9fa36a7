#include "node/tls/pkcs12.h"

#include <openssl/crypto.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

namespace millrace::node {
namespace {

using Pkcs12 = std::unique_ptr<PKCS12, FreedBy<PKCS12_free>>;
using PlainKey = std::unique_ptr<PKCS8_PRIV_KEY_INFO, FreedBy<PKCS8_PRIV_KEY_INFO_free>>;

/// A library beside the one that connections use: only here are the old algorithms available.
OSSL_LIB_CTX* old_algorithms() {
  static OSSL_LIB_CTX* const context = [] {
    auto* made = OSSL_LIB_CTX_new();
    OSSL_PROVIDER_load(made, "default");
    OSSL_PROVIDER_load(made, "legacy");  // without it new stores can still be read
    return made;
  }();
  return context;
}

/// The same certificate, for use with the library of connections.
Certificate moved_over(X509* from) {
  unsigned char* bytes = nullptr;
  const int size = i2d_X509(from, &bytes);
  const unsigned char* at = bytes;
  Certificate copy(size > 0 ? d2i_X509(nullptr, &at, size) : nullptr);
  OPENSSL_free(bytes);
  return copy;
}

PrivateKey moved_over(EVP_PKEY* from) {
  if (from == nullptr) return nullptr;
  const PlainKey plain(EVP_PKEY2PKCS8(from));
  return PrivateKey(plain ? EVP_PKCS82PKEY(plain.get()) : nullptr);
}

auto unreadable_store(std::string message) {
  return fail(ErrorCode::kInvalidConfig, std::move(message));
}

}  // namespace

Result<StoreContent> read_pkcs12(std::string_view bytes, const std::string& password,
                                 const std::string& key_password) {
  PKCS12* raw = PKCS12_init_ex(NID_pkcs7_data, old_algorithms(), nullptr);
  const Bio bio(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
  const Pkcs12 store(d2i_PKCS12_bio(bio.get(), &raw));
  if (!store) return unreadable_store("this is neither PEM nor PKCS12: " + take_openssl_error());
  // Java checks the integrity only where there are a MAC and a password; OpenSSL insists on it.
  const bool is_checked = PKCS12_mac_present(store.get()) == 1 && !password.empty();
  const bool is_intact = !is_checked || PKCS12_verify_mac(store.get(), password.c_str(), -1) == 1;
  EVP_PKEY* key = nullptr;
  X509* certificate = nullptr;
  STACK_OF(X509)* others = nullptr;
  const auto parses_with = [&](const std::string& secret) {
    return PKCS12_parse(store.get(), secret.c_str(), &key, &certificate, &others) == 1;
  };
  const auto parses_with_new_mac = [&](const std::string& secret) {
    PKCS12_set_mac(store.get(), secret.c_str(), -1, nullptr, 0, 1, nullptr);
    return parses_with(secret);
  };
  if (!parses_with(password) &&
      !(is_intact && (parses_with_new_mac(password) || parses_with_new_mac(key_password)))) {
    return unreadable_store("the store cannot be opened (" + take_openssl_error() +
                            "); look at its password");
  }
  static_cast<void>(take_openssl_error());  // of the attempts that failed
  const PrivateKey own_key(key);
  const Certificate own_certificate(certificate);
  const CertificateStack own_others(others);
  StoreContent content;
  content.key = moved_over(own_key.get());
  if (own_certificate) content.certificates.push_back(moved_over(own_certificate.get()));
  for (int i = 0; i < sk_X509_num(others); ++i)
    content.certificates.push_back(moved_over(sk_X509_value(others, i)));
  return content;
}

PrivateKey read_pem_key(BIO& pem, pem_password_cb* give_password, void* password) {
  const PrivateKey key(PEM_read_bio_PrivateKey_ex(&pem, nullptr, give_password, password,
                                                  old_algorithms(), nullptr));
  return moved_over(key.get());
}

}  // namespace millrace::node
