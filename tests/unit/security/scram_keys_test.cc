#include "security/scram_keys.h"

#include <absl/strings/escaping.h>

#include "tests/support/catch.h"

namespace millrace {
namespace {

std::string from_base64(const std::string& text) {
  std::string bytes;
  REQUIRE(absl::Base64Unescape(text, &bytes));
  return bytes;
}

std::string operator^(const std::string& a, const std::string& b) {
  std::string out = a;
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = static_cast<char>(out[i] ^ b[i]);
  return out;
}

}  // namespace

/// The example of RFC 7677, section 3.
TEST_CASE("SCRAM keys verify the exchange of RFC 7677") {
  const std::string nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  const std::string salt = "W22ZaJ0SNY7soEsUEjb6gQ==";
  const std::string messages =
      "n=user,r=rOprNGfwEbeRWgbNEkqO,r=" + nonce + ",s=" + salt + ",i=4096,c=biws,r=" + nonce;
  const auto hash = ScramHash::kSha256;
  const auto keys = scram_keys(hash, salted_password(hash, "pencil", from_base64(salt), 4096));
  REQUIRE(scram_hmac(hash, keys.server_key, messages) ==
          from_base64("6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));
  const auto proof = from_base64("dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  const auto client_key = proof ^ scram_hmac(hash, keys.stored_key, messages);
  REQUIRE(scram_digest(hash, client_key) == keys.stored_key);
}

TEST_CASE("SHA-512 gives other keys, of 64 bytes") {
  const auto keys =
      scram_keys(ScramHash::kSha512, salted_password(ScramHash::kSha512, "pencil", "salt", 4096));
  REQUIRE(keys.stored_key.size() == 64);
  REQUIRE(keys.server_key.size() == 64);
  REQUIRE(keys.stored_key != keys.server_key);
}

TEST_CASE("secrets are equal only where all bytes are") {
  REQUIRE(equal_secrets("abc", "abc"));
  REQUIRE_FALSE(equal_secrets("abc", "abd"));
  REQUIRE_FALSE(equal_secrets("abc", "ab"));
}

}  // namespace millrace
