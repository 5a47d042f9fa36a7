#include "node/oauth/identity_provider.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <future>

#include "security/web/fetch_url.h"
#include "tests/support/catch.h"
#include "tests/support/contains.h"
#include "tests/unit/security/oauth/signing_key.h"

namespace millrace::node {
namespace {

using namespace std::chrono_literals;
using oauth::SigningKey;

constexpr const char* kClaims = R"({"iss":"i","aud":"a","sub":"ann","iat":0,"exp":60})";

class SteppedClock final : public Clock {
 public:
  [[nodiscard]] MonotonicTime now() const override { return MonotonicTime(elapsed.load()); }
  [[nodiscard]] TimestampMs wall_now() const override { return TimestampMs(0); }
  std::atomic<Duration> elapsed{1h};
};

/// A provider whose keys are in a file, which is missing at first.
struct FileProvider {
  explicit FileProvider(std::size_t waiting_bytes_max = kWaitingTokenBytesMax)
      : provider("CLIENTS", options, clock, waiting_bytes_max) {}
  FileProvider(const FileProvider&) = delete;
  FileProvider& operator=(const FileProvider&) = delete;
  ~FileProvider() { std::filesystem::remove(path); }

  void publish(const std::string& text) const { std::ofstream(path) << text; }
  /// Lets time pass until the token is checked. Returns its user, or the reason of the refusal.
  std::string validate(const SigningKey& key) {
    std::promise<std::string> outcome;
    provider.validate(key.sign(kClaims), [&](const Result<oauth::TokenIdentity>& identity) {
      outcome.set_value(identity ? identity->user : identity.error().message);
    });
    auto result = outcome.get_future();
    while (result.wait_for(10ms) != std::future_status::ready)
      clock.elapsed = clock.elapsed.load() + 100ms;
    return result.get();
  }

  const std::filesystem::path path =
      std::filesystem::temp_directory_path() / ("millrace keys " + std::to_string(getpid()));
  const ProviderOptions options{.keys_url = "file:" + path.string(), .claims = {"i", {"a"}}};
  SteppedClock clock;
  IdentityProvider provider;
};

TEST_CASE(
    "identity provider: a new key is fetched for its first token, and old keys outlast a failure") {
  const SigningKey first = SigningKey::ec("1");
  const SigningKey second = SigningKey::ec("2");
  FileProvider file;
  REQUIRE_CONTAINS(file.validate(first), "cannot fetch");
  file.publish(oauth::key_set_text({first.public_key()}));
  REQUIRE(file.validate(first) == "ann");
  file.publish("not a key set");
  REQUIRE_CONTAINS(file.validate(second), "cannot fetch");
  REQUIRE(file.validate(first) == "ann");
  file.publish(oauth::key_set_text({second.public_key()}));
  REQUIRE(file.validate(second) == "ann");
  REQUIRE_CONTAINS(file.validate(first), "no key with the id '1'");
  file.publish(oauth::key_set_text({}));
  REQUIRE_CONTAINS(file.validate(SigningKey::ec("3")), "no key with the id '3'");
  REQUIRE_CONTAINS(file.validate(second), "no key with the id '2'");
}

TEST_CASE("identity provider: a limited number of tokens wait for the keys") {
  FileProvider file;
  while (file.provider.stats().failed_fetches == 0) std::this_thread::yield();
  // The clock does not advance, so no further fetch is due.
  const std::string token = SigningKey::ec("1").sign(kClaims);
  int refused = 0;
  for (std::size_t i = 0; i < kWaitingTokensMax + 2; ++i) {
    file.provider.validate(token, [&](const Result<oauth::TokenIdentity>& identity) {
      refused += identity.error().code == ErrorCode::kLimitReached ? 1 : 0;
    });
  }
  REQUIRE(refused == 2);
}

TEST_CASE("identity provider: a fetch frees the memory of the waiting tokens") {
  const SigningKey key = SigningKey::ec("1");
  FileProvider file(key.sign(kClaims).size() + 1);
  REQUIRE_CONTAINS(file.validate(key), "cannot fetch");
  REQUIRE_CONTAINS(file.validate(key), "cannot fetch");
}

TEST_CASE("identity provider: a key set has a limited size") {
  const FileProvider file;
  file.publish(std::string(web::kDocumentBytesMax + 1, ' '));
  REQUIRE_CONTAINS(fetch_keys(file.options).error().message, "more than 1048576 bytes");
}

}  // namespace
}  // namespace millrace::node
