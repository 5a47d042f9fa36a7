// Fuzzes what OAUTHBEARER parses: an input is tried as a key set, as claims, and as each part of an
// otherwise valid token. No changed token passes the check of its signature.

#include <cstdint>

#include "base/bytes.h"
#include "security/oauth/claims.h"
#include "security/oauth/key_set.h"
#include "tests/unit/security/oauth/signing_key.h"

using namespace millrace;
using namespace millrace::oauth;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const SigningKey kKey = SigningKey::ec("k");
  static const KeySet kKeys = KeySet::parse(key_set_text({kKey.public_key()})).value();
  static const std::string kToken = kKey.sign("the signed payload");
  const std::string text(as_text({data, size}));
  const auto keys = KeySet::parse(text);
  CHECK(!keys || keys->size() <= kKeysMax);
  const auto identity = check_claims(text, {"i", {"a"}}, TimestampMs(0));
  CHECK(!identity || (!identity->user.empty() && identity->lifetime > Duration(0)));
  CHECK(!kKeys.verify(text));
  const std::string part = absl::WebSafeBase64Escape(text);
  const std::size_t first_dot = kToken.find('.');
  const std::size_t last_dot = kToken.rfind('.');
  for (const std::string& token : {part + kToken.substr(first_dot),
                                   kToken.substr(0, first_dot + 1) + part + kToken.substr(last_dot),
                                   kToken.substr(0, last_dot + 1) + part}) {
    CHECK(token == kToken || !kKeys.verify(token));
    const auto issuer = read_unverified_issuer(token);
    CHECK(issuer || issuer.error().code == ErrorCode::kPermission);
  }
  return 0;
}
