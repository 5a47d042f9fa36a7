#include "security/oauth/key_set.h"

#include "tests/support/catch.h"
#include "tests/support/contains.h"
#include "tests/unit/security/oauth/signing_key.h"

namespace millrace::oauth {
namespace {

const SigningKey& rsa_key() {
  static const SigningKey kKey = SigningKey::rsa("r");
  return kKey;
}

std::string encoded(const std::string& text) {
  return absl::WebSafeBase64Escape(text);
}

TEST_CASE("key set: tokens with RSA and ECDSA signatures are verified") {
  const SigningKey ec = SigningKey::ec("e");
  const auto keys =
      KeySet::parse("\xEF\xBB\xBF" + key_set_text({rsa_key().public_key(), ec.public_key()}))
          .value();
  for (const char* algorithm : {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"})
    REQUIRE(keys.verify(rsa_key().sign("claims", algorithm)) == "claims");
  REQUIRE(keys.verify(ec.sign("claims")) == "claims");
  REQUIRE_ERROR(keys.verify(SigningKey::ec("unknown").sign("claims")), ErrorCode::kNotFound);
}

TEST_CASE("key set: a token without a valid signature is refused with the reason") {
  nlohmann::json only_rs256 = rsa_key().public_key();
  only_rs256["alg"] = "RS256";
  const SigningKey ec = SigningKey::ec("e");
  const auto keys = KeySet::parse(key_set_text({only_rs256, ec.public_key()})).value();
  const std::string valid = rsa_key().sign("claims");
  const std::string header = valid.substr(0, valid.find('.'));
  const std::string signature = valid.substr(valid.rfind('.'));
  const std::string body = "." + encoded("claims");
  const std::string ec_header = encoded(R"({"alg":"ES256","kid":"e"})");
  const std::pair<std::string, const char*> cases[] = {
      {"opaque", "not a signed JWT"},
      {valid + ".more.parts", "not a signed JWT"},
      {encoded(R"({"\"":)" + std::string(20'000, '[') + std::string(20'000, ']') + "}") + body +
           signature,
       "not a signed JWT"},
      {header + body + ".", "no signature"},
      {encoded(R"({"alg":"none","kid":"r"})") + body + ".", "'none' is not allowed"},
      {encoded(R"({"kid":"r"})") + body + signature, "'' is not allowed"},
      {SigningKey::hmac("r", only_rs256.dump()).sign("claims"), "'HS256' is not allowed"},
      {encoded(R"({"alg":"RS256","kid":"r","crit":["b64"]})") + body + signature, "critical"},
      {SigningKey::ec("").sign("claims"), "no key id"},
      {SigningKey::ec("r").sign("claims"), "not one for the algorithm ES256"},
      {rsa_key().sign("claims", "PS256"), "not one for the algorithm PS256"},
      {SigningKey::ec("e").sign("claims"), "signature is invalid"},
      {header + "." + encoded("other claims") + signature, "signature is invalid"},
      {header + body + ".AA", "signature is invalid"},
      {ec_header + body + ".AA", "signature is invalid"},
      {ec_header + body + "." + encoded(std::string(64, '\0')), "signature is invalid"}};
  for (const auto& [token, reason] : cases) {
    CAPTURE(reason);
    const auto verified = keys.verify(token);
    REQUIRE_ERROR(verified, ErrorCode::kPermission);
    REQUIRE_CONTAINS(verified.error().message, reason);
  }
}

TEST_CASE("key set: unusable keys are skipped, and other documents are refused") {
  nlohmann::json for_encryption = rsa_key().public_key();
  for_encryption["use"] = "enc";
  std::vector<nlohmann::json> keys{for_encryption,
                                   SigningKey::rsa("short", 1024).public_key(),
                                   SigningKey::hmac("h", "secret").public_key(),
                                   SigningKey::ec("").public_key(),
                                   {{"kty", "RSA"}, {"kid", "incomplete"}},
                                   {{"kty", "EC"}, {"crv", "P-256"}, {"kid", "incomplete"}},
                                   7};
  REQUIRE(KeySet::parse(key_set_text(keys))->size() == 0);
  keys.push_back(rsa_key().public_key());
  REQUIRE(KeySet::parse(key_set_text(keys))->size() == 1);
  keys.resize(kKeysMax + 1);
  REQUIRE_CONTAINS(KeySet::parse(key_set_text(keys)).error().message, "more than 256");
  REQUIRE_CONTAINS(KeySet::parse(R"({"jwks_uri":"u"})").error().message, "discovery");
  REQUIRE_ERROR(KeySet::parse("<html>"), ErrorCode::kMalformed);
}

}  // namespace
}  // namespace millrace::oauth
