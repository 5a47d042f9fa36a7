#include "node/peer/shown_certificate.h"

#include <fstream>
#include <iterator>

#include "node/loops/system_clock.h"
#include "tests/support/catch.h"
#include "tests/unit/node/peer/certificates.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace::node {
namespace {

const Uuid kCluster{{1}};

std::string text_in(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace

TEST_CASE("a bad certificate of another node is rejected with a message that names the node") {
  const TemporaryDirectory directory;
  const TestCa ca;
  const TestCa other_ca;
  const auto uri = name_uri({kCluster, NodeId(3)});
  struct Case {
    TestCa::Wish wish;
    std::chrono::hours later{0};  // than now
    bool is_of_other_ca = false;
    TlsRole role = TlsRole::kClient;
    std::string sentence = {};  // a part; empty: accepted
  };
  const std::vector<Case> cases = {
      {.wish = {.uri = uri}},
      {.wish = {.uri = uri}, .role = TlsRole::kServer},
      {.wish = {.uri = uri},
       .later = std::chrono::hours(25),
       .sentence = "the certificate of node 3 expired on "},
      {.wish = {.uri = uri},
       .later = std::chrono::hours(24 * 10),
       .sentence = "the certificate of 'test CA', which is in the chain of node 3, expired on "},
      {.wish = {.begins = std::chrono::hours(1), .uri = uri}, .sentence = "compare the clocks"},
      {.wish = {.uri = uri},
       .is_of_other_ca = true,
       .sentence = "the certificate of node 3 is not accepted with the CA of this node"},
      {.wish = {.uri = uri, .usage = "serverAuth"}, .sentence = "certificate purpose"},
      {.wish = {.uri = uri, .usage = "serverAuth"}, .role = TlsRole::kServer},
      {.wish = {.uri = name_uri({Uuid{{2}}, NodeId(3)})}, .sentence = "belongs to cluster"},
      {.wish = {}, .sentence = "names no node"},
  };
  const auto ca_text = text_in(ca.issue(directory.path() + "/ca", TestCa::Wish()).ca_file);
  for (const auto& each : cases) {
    const auto& issuer = each.is_of_other_ca ? other_ca : ca;
    const auto certificate =
        text_in(issuer.issue(directory.path() + "/3", each.wish).certificate_file);
    const auto now = SystemClock().wall_now() + std::chrono::milliseconds(each.later).count();
    const auto judged =
        check_shown_certificate({certificate, ""}, ca_text, kCluster, each.role, now);
    INFO(each.sentence);
    INFO((judged ? "accepted" : judged.error().message));
    REQUIRE(judged.has_value() == each.sentence.empty());
    if (!judged) REQUIRE(judged.error().message.find(each.sentence) != std::string::npos);
  }
  REQUIRE_ERROR(check_shown_certificate({"", ""}, ca_text, kCluster, TlsRole::kClient,
                                        SystemClock().wall_now()),
                ErrorCode::kInvalidConfig);
}

}  // namespace millrace::node
