#include "security/pem.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>

#include "security/legacy_algorithms.h"

namespace millrace {

namespace {

int give_password(char* buffer, int size, int /*writing*/, void* password) {
  const auto& text = *static_cast<const std::string*>(password);
  if (text.size() > static_cast<std::size_t>(size)) return 0;
  std::copy(text.begin(), text.end(), buffer);
  return static_cast<int>(text.size());
}

}  // namespace

std::vector<Certificate> certificates_in(std::string_view pem) {
  std::vector<Certificate> found;
  const Bio bio = reading_bio(pem);
  std::string no_password;
  while (auto* each = PEM_read_bio_X509(bio.get(), nullptr, &give_password, &no_password))
    found.emplace_back(each);
  ERR_clear_error();  // OpenSSL reports the end of the text as an error
  return found;
}

PrivateKey private_key_in(std::string_view pem, std::string password) {
  const PrivateKey key(PEM_read_bio_PrivateKey_ex(reading_bio(pem).get(), nullptr, &give_password,
                                                  &password, legacy_context(), nullptr));
  return copy_to_default_context(key.get());
}

std::string to_pem(const X509& certificate) {
  const Bio bio = writing_bio();
  return PEM_write_bio_X509(bio.get(), &certificate) == 1 ? written_bytes(*bio) : "";
}

std::string to_pem(const EVP_PKEY& key) {
  const Bio bio = writing_bio();
  const bool is_written =
      PEM_write_bio_PKCS8PrivateKey(bio.get(), &key, nullptr, nullptr, 0, nullptr, nullptr) == 1;
  return is_written ? written_bytes(*bio) : "";
}

}  // namespace millrace
