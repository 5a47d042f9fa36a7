#include "security/scram_keys.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>

#include "base/check.h"

namespace millrace {
namespace {

const EVP_MD* algorithm_of(ScramHash hash) {
  return hash == ScramHash::kSha256 ? EVP_sha256() : EVP_sha512();
}

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string text_of(const std::array<unsigned char, EVP_MAX_MD_SIZE>& bytes, unsigned length) {
  return {reinterpret_cast<const char*>(bytes.data()), length};
}

}  // namespace

std::string scram_digest(ScramHash hash, std::string_view data) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  unsigned length = 0;
  CHECK(EVP_Digest(data.data(), data.size(), out.data(), &length, algorithm_of(hash), nullptr) ==
        1);
  return text_of(out, length);
}

std::string scram_hmac(ScramHash hash, std::string_view key, std::string_view data) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  unsigned length = 0;
  CHECK(HMAC(algorithm_of(hash), key.data(), static_cast<int>(key.size()), bytes_of(data),
             data.size(), out.data(), &length) != nullptr);
  return text_of(out, length);
}

std::string salted_password(ScramHash hash, std::string_view password, std::string_view salt,
                            std::int32_t iterations) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  const int length = EVP_MD_get_size(algorithm_of(hash));
  CHECK(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), bytes_of(salt),
                          static_cast<int>(salt.size()), iterations, algorithm_of(hash), length,
                          out.data()) == 1);
  return text_of(out, static_cast<unsigned>(length));
}

ScramKeys scram_keys(ScramHash hash, std::string_view salted_password) {
  return {scram_digest(hash, scram_hmac(hash, salted_password, "Client Key")),
          scram_hmac(hash, salted_password, "Server Key")};
}

std::string scram_xor(std::string_view a, std::string_view b) {
  CHECK(a.size() == b.size());
  std::string result(a);
  for (std::size_t i = 0; i < a.size(); ++i) result[i] = static_cast<char>(a[i] ^ b[i]);
  return result;
}

bool equal_secrets(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace millrace
