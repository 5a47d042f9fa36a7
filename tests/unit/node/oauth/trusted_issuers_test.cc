#include "node/oauth/trusted_issuers.h"

#include "tests/support/catch.h"
#include "tests/support/contains.h"
#include "tests/unit/security/oauth/signing_key.h"

namespace millrace::node {
namespace {

/// Issuers without keys. The clock does not advance, so their tokens wait forever.
struct KeylessIssuers {
  struct FrozenClock final : Clock {
    [[nodiscard]] MonotonicTime now() const override {
      return MonotonicTime(std::chrono::hours(1));
    }
    [[nodiscard]] TimestampMs wall_now() const override { return TimestampMs(0); }
  };

  KeylessIssuers() {
    const auto named = [](const char* name) {
      return ProviderOptions{.keys_url = "file:///dev/null", .claims = {name, {"a"}}, .name = name};
    };
    issuers.start({{"A", {named("shop"), named("staff")}}, {"B", {named("shop")}}}, clock);
    while (std::ranges::count(issuers.stats(), 0U, &IdentityProvider::Stats::failed_fetches) > 0)
      std::this_thread::yield();
  }

  /// Returns the reason of the refusal, or "waits".
  std::string validate(const std::string& listener, const std::string& token) {
    outcome = "waits";
    issuers.validate(listener, token,
                     [this](const auto& identity) { outcome = identity.error().message; });
    return outcome;
  }

  FrozenClock clock;
  std::string outcome;
  TrustedIssuers issuers;
};

std::string large_token_of(const char* issuer) {
  return oauth::SigningKey::ec("1").sign(
      nlohmann::json{{"iss", issuer}, {"groups", std::string(40'000, 'x')}}.dump());
}

TEST_CASE("trusted issuers: a listener refuses other issuers without waiting for keys") {
  KeylessIssuers node;
  REQUIRE(node.validate("A", large_token_of("staff")) == "waits");
  REQUIRE_CONTAINS(node.validate("B", large_token_of("staff")), "issuer 'staff' is not");
  REQUIRE_CONTAINS(node.validate("A", "opaque"), "not a signed JWT");
  REQUIRE_CONTAINS(node.validate("A", oauth::SigningKey::ec("1").sign("[]")), "not a JSON object");
}

TEST_CASE("trusted issuers: each has its own part of the memory for waiting tokens") {
  KeylessIssuers node;
  const std::string token = large_token_of("shop");
  std::size_t waiting = 0;
  while (node.validate("A", token) == "waits") ++waiting;
  REQUIRE(waiting == kWaitingTokenBytesMax / 2 / (token.size() + 1));
  REQUIRE_CONTAINS(node.validate("B", token), "too many tokens");
  REQUIRE(node.validate("A", large_token_of("staff")) == "waits");
}

}  // namespace
}  // namespace millrace::node
