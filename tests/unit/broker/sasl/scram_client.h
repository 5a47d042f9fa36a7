#pragma once

#include <absl/strings/escaping.h>
#include <absl/strings/str_split.h>

#include <string>
#include <vector>

#include "controller/metadata/scram_credential.h"
#include "security/scram_keys.h"
#include "tests/support/catch.h"

namespace millrace::broker {

inline std::string from_base64(std::string_view text) {
  std::string bytes;
  REQUIRE(absl::Base64Unescape({text.data(), text.size()}, &bytes));
  return bytes;
}

/// What an administrator stores for a user.
inline controller::ScramCredential make_credential(ScramHash hash, std::string_view password,
                                                   const std::string& salt = "salt of the user",
                                                   std::int32_t iterations = 4096) {
  const auto keys = scram_keys(hash, salted_password(hash, password, salt, iterations));
  return {salt, keys.stored_key, keys.server_key, iterations};
}

/// The client's side of RFC 5802, written from the RFC alone.
struct ScramClient {
  ScramHash hash = ScramHash::kSha256;
  std::string user;  // escaped
  std::string password;
  std::string nonce = "rOprNGfwEbeRWgbNEkqO";
  std::string header = "n,,";
  bool repeats_nonce = false;  // as librdkafka before 2.6.1

  [[nodiscard]] std::string first() const { return header + bare(); }

  std::string last(const std::string& challenge) {
    const std::vector<std::string> parts = absl::StrSplit(challenge, ',');
    REQUIRE(parts.size() == 3);
    REQUIRE(parts[0].starts_with("r=" + nonce));
    REQUIRE(parts[0].size() > nonce.size() + 2);
    const auto salted = salted_password(hash, password, from_base64(parts[1].substr(2)),
                                        std::stoi(parts[2].substr(2)));
    const auto without_proof = "c=" + absl::Base64Escape(header) +
                               ",r=" + (repeats_nonce ? nonce : "") + parts[0].substr(2);
    exchange = bare() + "," + challenge + "," + without_proof;
    server_key = scram_keys(hash, salted).server_key;
    auto proof = scram_hmac(hash, salted, "Client Key");
    const auto signature = scram_hmac(hash, scram_digest(hash, proof), exchange);
    for (std::size_t i = 0; i < proof.size(); ++i)
      proof[i] = static_cast<char>(proof[i] ^ signature[i]);
    return without_proof + ",p=" + absl::Base64Escape(proof);
  }

  /// Whether the server has shown that it knows the user.
  [[nodiscard]] bool trusts(const std::string& verdict) const {
    return verdict == "v=" + absl::Base64Escape(scram_hmac(hash, server_key, exchange));
  }

  std::string exchange;
  std::string server_key;

 private:
  [[nodiscard]] std::string bare() const { return "n=" + user + ",r=" + nonce; }
};

}  // namespace millrace::broker
