#include "node/tls/listener_tls.h"

#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/support/catch.h"
#include "tests/support/source_path.h"
#include "tests/unit/node/peer/certificates.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace::node {
namespace {

TimestampMs hours_from_now(std::int64_t hours) {
  return TimestampMs((std::time(nullptr) + hours * 3'600) * 1'000);
}

/// The TLS files of a listener, which a test can replace.
struct Files {
  Files() { options.key_store = {.file = path, .setting = "ssl.keystore.location"}; }

  void put(const std::string& text) const { std::ofstream(path) << text; }
  void put(const TestCa::Wish& wish) const {
    const auto made = ca.issue(directory.path() + "/made", wish);
    std::string all;
    for (const auto& part : {made.certificate_file, made.key_file}) {
      std::ifstream file(part);
      all.append(std::istreambuf_iterator<char>(file), {});
    }
    put(all);
  }

  TemporaryDirectory directory;
  std::string path = directory.path() + "/store.pem";
  TestCa ca;
  TlsOptions options;
};

}  // namespace

TEST_CASE("new files serve new connections, and bad ones change nothing") {
  const Files files;
  REQUIRE_ERROR(ListenerTls::open(files.options, ""), ErrorCode::kInvalidConfig);
  files.put(TestCa::Wish{});
  const auto opened = ListenerTls::open(files.options, "localhost");
  REQUIRE_OK(opened);
  auto& tls = **opened;
  const auto first = tls.current();
  REQUIRE(tls.expiry().expires_at.value() == files.ca.last_expiry_ms());
  tls.reload(hours_from_now(0));
  REQUIRE(tls.current() == first);

  files.put("half of a file");
  tls.reload(hours_from_now(0));
  REQUIRE(tls.current() == first);
  std::filesystem::remove(files.path);
  tls.reload(hours_from_now(0));
  REQUIRE(tls.current() == first);
  files.put(TestCa::Wish{.begins = std::chrono::hours(-5), .ends = std::chrono::hours(-1)});
  tls.reload(hours_from_now(0));
  REQUIRE(tls.current() == first);

  files.put(TestCa::Wish{.ends = std::chrono::hours(48)});
  tls.reload(hours_from_now(0));
  REQUIRE(tls.current() != first);
  REQUIRE(tls.expiry().expires_at.value() == files.ca.last_expiry_ms());
}

TEST_CASE("a certificate that is not valid yet waits while the current one is valid") {
  using std::chrono::hours;
  const Files files;
  files.put(TestCa::Wish{.ends = hours(10)});
  const auto opened = ListenerTls::open(files.options, "");
  REQUIRE_OK(opened);
  auto& tls = **opened;
  const auto first = tls.current();
  const auto keeps_first_after = [&](std::int64_t passed_hours) {
    tls.reload(hours_from_now(passed_hours));
    return tls.current() == first;
  };
  files.put(TestCa::Wish{.begins = hours(20), .ends = hours(48)});
  REQUIRE(keeps_first_after(0));
  REQUIRE(tls.expiry().file_error.starts_with("the new certificate is not valid before "));

  SECTION("it is taken when the current one has expired") {
    REQUIRE(keeps_first_after(9));
    REQUIRE_FALSE(keeps_first_after(11));
  }
  SECTION("one with an earlier date is taken on that date") {
    files.put(TestCa::Wish{.begins = hours(2), .ends = hours(48)});
    REQUIRE(keeps_first_after(1));
    REQUIRE_FALSE(keeps_first_after(3));
  }
  SECTION("a valid one in its place is taken at once") {
    files.put(TestCa::Wish{.ends = hours(48)});
    REQUIRE_FALSE(keeps_first_after(0));
  }
  const auto second = tls.current();
  tls.reload(hours_from_now(21));
  REQUIRE(tls.current() == second);
  REQUIRE(tls.expiry().file_error.empty());
  REQUIRE(tls.expiry().expires_at.value() == files.ca.last_expiry_ms());
}

TEST_CASE("an expired certificate does not keep a node from its other listeners") {
  const Files files;
  files.put(TestCa::Wish{.begins = std::chrono::hours(-5), .ends = std::chrono::hours(-1)});
  REQUIRE_OK(ListenerTls::open(files.options, ""));
}

TEST_CASE("cipher suites are accepted by their Java or OpenSSL names") {
  Files files;
  files.put(TestCa::Wish{});
  const auto opens = [&](std::vector<std::string> suites, bool tls12 = true, bool tls13 = true) {
    files.options.cipher_suites = std::move(suites);
    files.options.allows_tls12 = tls12;
    files.options.allows_tls13 = tls13;
    return ListenerTls::open(files.options, "").has_value();
  };
  REQUIRE(opens({"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "TLS_AES_256_GCM_SHA384"}));
  REQUIRE(opens({"ECDHE-ECDSA-AES256-GCM-SHA384"}));
  REQUIRE(opens({"TLS_AES_128_GCM_SHA256"}));
  REQUIRE_FALSE(opens({"TLS_AES_128_GCM_SHA256"}, true, false));
  REQUIRE_FALSE(opens({"ECDHE-ECDSA-AES256-GCM-SHA384"}, false, true));
  REQUIRE_FALSE(opens({"ROT13"}));
  REQUIRE_FALSE(opens({"TLS_ROT13"}));
}

TEST_CASE("a certificate is for the hosts that it names") {
  TlsStoreOptions options;
  options.file = source_path("tests/golden/certificates/keytool_17.p12");
  options.password = "changeit";
  TlsOptions tls;
  tls.key_store = options;
  const auto opened = ListenerTls::open(tls, "broker.example.org");
  REQUIRE_OK(opened);
  const auto& certificate = *(*opened)->current()->certificate;
  REQUIRE(is_certified_for(certificate, "broker.example.org"));
  REQUIRE_FALSE(is_certified_for(certificate, "example.org"));
  REQUIRE_FALSE(is_certified_for(certificate, "127.0.0.1"));
}

}  // namespace millrace::node
