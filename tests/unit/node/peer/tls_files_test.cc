#include "node/peer/tls_files.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <sstream>

#include "node/loops/system_clock.h"
#include "tests/support/catch.h"
#include "tests/unit/node/peer/certificates.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace::node {
namespace {

const Uuid kCluster{{1}};
const CertifiedName kSelf{kCluster, NodeId(1)};

void overwrite(const std::string& path, const std::string& text) {
  std::ofstream(path, std::ios::trunc) << text;
}

void append(const std::string& path, const std::string& from) {
  std::ofstream(path, std::ios::app) << std::ifstream(from).rdbuf();
}

}  // namespace

TEST_CASE("the files of a node are judged in one sentence each") {
  const TemporaryDirectory directory;
  const TestCa ca;
  const TestCa other_ca;
  const TestCa old_ca(std::chrono::hours(-48), std::chrono::hours(-1));
  const TestCa coming_ca(std::chrono::hours(1), std::chrono::hours(48));
  const auto prefix = directory.path() + "/a";
  const auto beside = directory.path() + "/b";
  struct Case {
    std::string what;
    std::function<void(PeerTls&)> spoil;
    std::string sentence;  // a part; empty: accepted
  };
  const auto issue = [&](const TestCa::Wish& wish) { ca.issue(prefix, wish); };
  const std::vector<Case> cases = {
      {"good", [](PeerTls&) {}, ""},
      {"no certificate", [](PeerTls& tls) { std::filesystem::remove(tls.certificate_file); },
       "cannot read the certificate"},
      {"no key", [](PeerTls& tls) { std::filesystem::remove(tls.key_file); },
       "cannot read the key"},
      {"no CA", [](PeerTls& tls) { std::filesystem::remove(tls.ca_file); }, "cannot read the CA"},
      {"a directory", [&](PeerTls& tls) { tls.certificate_file = directory.path(); },
       "cannot read the certificate"},
      {"an empty file", [](PeerTls& tls) { overwrite(tls.key_file, ""); }, "it is empty"},
      {"a huge file", [](PeerTls& tls) { overwrite(tls.ca_file, std::string((1 << 20) + 1, 'a')); },
       "is larger than 1048576 bytes"},
      {"not PEM", [](PeerTls& tls) { overwrite(tls.certificate_file, "hello"); },
       "holds no certificate in PEM form"},
      {"not a key", [](PeerTls& tls) { overwrite(tls.key_file, "hello"); }, "holds no private key"},
      {"another key", [&](PeerTls& tls) { tls.key_file = ca.issue(beside, kSelf).key_file; },
       "does not belong to the certificate"},
      {"another CA", [&](PeerTls& tls) { tls.ca_file = other_ca.issue(beside, kSelf).ca_file; },
       "does not come from the CA"},
      {"expired",
       [&](PeerTls&) { issue({std::chrono::hours(-2), std::chrono::hours(-1), name_uri(kSelf)}); },
       "expired on"},
      {"not yet",
       [&](PeerTls&) { issue({std::chrono::hours(1), std::chrono::hours(2), name_uri(kSelf)}); },
       "check this machine's clock"},
      {"a CA that expired", [&](PeerTls&) { old_ca.issue(prefix, kSelf); },
       "/a.ca' holds a certificate of 'test CA' that expired on"},
      {"a CA of later", [&](PeerTls&) { coming_ca.issue(prefix, kSelf); },
       "check this machine's clock"},
      {"an old CA beside the one that counts",
       [&](PeerTls& tls) { append(tls.ca_file, old_ca.issue(beside, kSelf).ca_file); }, ""},
      {"half a copy of another CA behind the one that counts",
       [&](PeerTls& tls) {
         std::ifstream other(old_ca.issue(beside, kSelf).ca_file);
         std::string half(300, '\0');
         other.read(half.data(), 300);
         std::ofstream(tls.ca_file, std::ios::app) << half;
       },
       "holds a certificate that is damaged or cut off"},
      {"for servers and clients",
       [&](PeerTls&) { issue({.uri = name_uri(kSelf), .usage = "clientAuth,serverAuth"}); }, ""},
      {"for servers alone",
       [&](PeerTls&) { issue({.uri = name_uri(kSelf), .usage = "serverAuth"}); },
       "is not good for a TLS client"},
      {"for clients alone",
       [&](PeerTls&) { issue({.uri = name_uri(kSelf), .usage = "clientAuth"}); },
       "is not good for a TLS server"},
      {"a key that is too short",
       [&](PeerTls&) { issue({.uri = name_uri(kSelf), .has_weak_key = true}); },
       "other nodes would not accept the certificate"},
      {"no name", [&](PeerTls&) { issue({}); }, "names no node"},
      {"another cluster", [&](PeerTls&) { ca.issue(prefix, {Uuid{{2}}, NodeId(1)}); },
       "belongs to cluster"},
      {"another node", [&](PeerTls&) { ca.issue(prefix, {kCluster, NodeId(2)}); },
       "belongs to node 2, this is node 1; make one with 'millrace tls issue --node 1 "
       "--cluster-id " +
           kCluster.to_string() + " --dir CA_DIR'"},
  };
  for (const auto& [what, spoil, sentence] : cases) {
    INFO(what);
    auto files = ca.issue(prefix, kSelf);
    spoil(files);
    const auto judged = read_tls_files(files, kSelf, SystemClock().wall_now());
    REQUIRE(judged.has_value() == sentence.empty());
    if (judged) continue;
    INFO(judged.error().message);
    REQUIRE_SAME_CODE(judged.error().code, ErrorCode::kInvalidConfig);
    REQUIRE(judged.error().message.find(sentence) != std::string::npos);
    REQUIRE(judged.error().message.find('\n') == std::string::npos);
  }
}

TEST_CASE("a file that is closed to the node's user is to be opened for it, not made anew") {
  const TemporaryDirectory directory;
  const TestCa ca;
  const auto files = ca.issue(directory.path() + "/a", kSelf);
  std::filesystem::permissions(files.key_file, std::filesystem::perms::none);
  // Root may read everything.
  const bool is_root = ::geteuid() == 0;
  if (is_root) {
    std::filesystem::permissions(directory.path(), std::filesystem::perms(0755));
    REQUIRE(::seteuid(65534) == 0);
  }
  const auto judged = read_tls_files(files, kSelf, SystemClock().wall_now());
  if (is_root) REQUIRE(::seteuid(0) == 0);
  REQUIRE_FALSE(judged.has_value());
  INFO(judged.error().message);
  REQUIRE(judged.error().message.find("Permission denied; this node runs as user") !=
          std::string::npos);
  REQUIRE(judged.error().message.find("tls issue") == std::string::npos);
}

TEST_CASE("a byte order mark in front of the key does not reach gRPC") {
  const TemporaryDirectory directory;
  const TestCa ca;
  const auto files = ca.issue(directory.path() + "/a", kSelf);
  std::stringstream key;
  key << std::ifstream(files.key_file).rdbuf();
  overwrite(files.key_file, "\xef\xbb\xbf" + key.str());
  const auto read = read_tls_files(files, kSelf, SystemClock().wall_now());
  REQUIRE_OK(read);
  REQUIRE(read->key.starts_with("-----BEGIN "));
}

TEST_CASE("a node that is not formatted belongs to the cluster of its certificate") {
  const TemporaryDirectory directory;
  const TestCa ca;
  const auto files = ca.issue(directory.path() + "/a", kSelf);
  const auto now = SystemClock().wall_now();
  REQUIRE_OK(check_tls_files(files, NodeId(1), std::nullopt, now));
  REQUIRE_OK(check_tls_files(files, NodeId(1), kCluster, now));
  REQUIRE_ERROR(check_tls_files(files, NodeId(2), std::nullopt, now), ErrorCode::kInvalidConfig);
  REQUIRE_ERROR(check_tls_files(files, NodeId(1), Uuid{{2}}, now), ErrorCode::kInvalidConfig);
}

TEST_CASE("the end of a certificate is known") {
  const TemporaryDirectory directory;
  const TestCa ca;
  const auto files = ca.issue(directory.path() + "/a", kSelf);
  const auto texts = read_tls_files(files, kSelf, SystemClock().wall_now());
  REQUIRE(texts.value().expires_at == TimestampMs(ca.last_expiry_ms()));
}

TEST_CASE("a reload checks files again if one has changed or the certificate is not in force") {
  const TemporaryDirectory directory;
  const PeerTls files = TestCa().issue(directory.path() + "/a", kSelf);
  const PeerTls other = TestCa().issue(directory.path() + "/b", kSelf);
  const TimestampMs now = SystemClock().wall_now();
  const auto in_use = read_tls_files(files, kSelf, now);
  REQUIRE(in_use.has_value());
  const auto is_accepted = [&](const PeerTls& tls, TimestampMs at) {
    return reload_tls_files(tls, kSelf, *in_use, at).has_value();
  };

  CHECK(is_accepted(files, now));
  CHECK_FALSE(is_accepted(files, TimestampMs(in_use->expires_at.value() + 1000)));
  CHECK_FALSE(is_accepted(files, TimestampMs(0)));
  for (const auto file : {&PeerTls::certificate_file, &PeerTls::key_file, &PeerTls::ca_file}) {
    PeerTls changed = files;
    changed.*file = other.*file;
    CHECK_FALSE(is_accepted(changed, now));
  }
}

}  // namespace millrace::node
