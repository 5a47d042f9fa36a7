#include "security/pkcs12.h"

#include <openssl/pkcs12.h>

#include "security/legacy_algorithms.h"

namespace millrace {
namespace {

using Pkcs12 = std::unique_ptr<PKCS12, FreedBy<PKCS12_free>>;

}  // namespace

Result<StoreContent> read_pkcs12(std::string_view bytes, const std::string& password,
                                 const std::string& key_password) {
  PKCS12* raw = PKCS12_init_ex(NID_pkcs7_data, legacy_context(), nullptr);
  const Bio bio = reading_bio(bytes);
  const bool is_decoded = d2i_PKCS12_bio(bio.get(), &raw) != nullptr;
  const Pkcs12 store(raw);  // OpenSSL frees and clears it only after some of its errors
  if (!is_decoded)
    return fail(ErrorCode::kInvalidConfig,
                "this is neither PEM nor PKCS12: " + take_openssl_error());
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
    return fail(is_checked && is_intact ? ErrorCode::kInvalidConfig : ErrorCode::kPermission,
                "the store cannot be opened (" + take_openssl_error() + "); check its password");
  }
  static_cast<void>(take_openssl_error());  // of the attempts that failed
  const PrivateKey own_key(key);
  const Certificate own_certificate(certificate);
  const CertificateStack own_others(others);
  StoreContent content;
  content.key = copy_to_default_context(own_key.get());
  if (own_certificate)
    content.certificates.push_back(copy_to_default_context(own_certificate.get()));
  for (int i = 0; i < sk_X509_num(others); ++i)
    content.certificates.push_back(copy_to_default_context(sk_X509_value(others, i)));
  return content;
}

}  // namespace millrace
