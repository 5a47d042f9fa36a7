#pragma once

#include <absl/strings/escaping.h>
#include <cjose/cjose.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "base/check.h"

namespace millrace::oauth {

/// A key of an identity provider in a test.
class SigningKey {
 public:
  static SigningKey rsa(std::string id, std::size_t bits = 2048) {
    return {cjose_jwk_create_RSA_random(bits, nullptr, 0, nullptr), std::move(id), "RS256"};
  }
  static SigningKey ec(std::string id) {
    return {cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, nullptr), std::move(id), "ES256"};
  }
  static SigningKey hmac(std::string id, const std::string& secret) {
    return {cjose_jwk_create_oct_spec(reinterpret_cast<const std::uint8_t*>(secret.data()),
                                      secret.size(), nullptr),
            std::move(id), "HS256"};
  }

  [[nodiscard]] nlohmann::json public_key() const {
    const std::unique_ptr<char, cjose_dealloc_fn_t> text(
        cjose_jwk_to_json(jwk_.get(), /*priv=*/algorithm_ == "HS256", nullptr),
        cjose_get_dealloc());
    auto key = nlohmann::json::parse(text.get());
    key["kid"] = id_;
    return key;
  }

  /// An empty `algorithm` stands for the key's usual one.
  [[nodiscard]] std::string sign(const std::string& payload,
                                 const std::string& algorithm = "") const {
    const std::unique_ptr<cjose_header_t, decltype(&cjose_header_release)> header(
        cjose_header_new(nullptr), cjose_header_release);
    cjose_header_set(header.get(), "alg", (algorithm.empty() ? algorithm_ : algorithm).c_str(),
                     nullptr);
    if (!id_.empty()) cjose_header_set(header.get(), "kid", id_.c_str(), nullptr);
    const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> jws(
        cjose_jws_sign(jwk_.get(), header.get(),
                       reinterpret_cast<const std::uint8_t*>(payload.data()), payload.size(),
                       nullptr),
        cjose_jws_release);
    const char* token = nullptr;
    CHECK(jws && cjose_jws_export(jws.get(), &token, nullptr));
    return token;
  }

 private:
  SigningKey(cjose_jwk_t* jwk, std::string id, std::string algorithm)
      : jwk_(jwk, cjose_jwk_release), id_(std::move(id)), algorithm_(std::move(algorithm)) {
    CHECK(jwk != nullptr);
  }

  std::shared_ptr<cjose_jwk_t> jwk_;
  std::string id_;
  std::string algorithm_;
};

inline std::string key_set_text(std::vector<nlohmann::json> keys) {
  return nlohmann::json{{"keys", std::move(keys)}}.dump();
}

}  // namespace millrace::oauth
