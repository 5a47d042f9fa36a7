#include "broker/sasl/scram_server.h"

#include "tests/unit/broker/sasl/scram_client.h"

namespace millrace::broker {
namespace {

constexpr const char* kServerNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";

ScramServer server_for(const std::string& first, ScramHash hash, std::string_view password,
                       std::string_view nonce = kServerNonce) {
  auto message = parse_scram_first_message(first);
  REQUIRE_OK(message);
  return {hash, *message, make_credential(hash, password), nonce};
}

TEST_CASE("SCRAM server: the exchange of RFC 7677") {
  const auto salt = from_base64("W22ZaJ0SNY7soEsUEjb6gQ==");
  auto first = parse_scram_first_message("n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  REQUIRE_OK(first);
  REQUIRE(first->user == "user");
  const ScramServer server(ScramHash::kSha256, *first,
                           make_credential(ScramHash::kSha256, "pencil", salt), kServerNonce);
  REQUIRE(server.first_message() ==
          "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  const auto verdict = server.finish(
      "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
      "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  REQUIRE_OK(verdict);
  REQUIRE(*verdict == "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
}

TEST_CASE("SCRAM server: names with escapes, both hashes, and a client that names itself twice") {
  for (const auto hash : {ScramHash::kSha256, ScramHash::kSha512}) {
    ScramClient client{hash, "a=2Cb=3Dc", "secret"};
    client.header = "y,a=a=2Cb=3Dc,";
    const auto first = parse_scram_first_message(client.first());
    REQUIRE_OK(first);
    REQUIRE(first->user == "a,b=c");
    const auto server = server_for(client.first(), hash, "secret");
    const auto verdict = server.finish(client.last(server.first_message()));
    REQUIRE_OK(verdict);
    REQUIRE(client.trusts(*verdict));
  }
}

TEST_CASE("SCRAM server: a repeated client nonce is accepted, a different one is not") {
  ScramClient client{ScramHash::kSha256, "user", "pencil"};
  client.repeats_nonce = true;
  const auto server = server_for(client.first(), ScramHash::kSha256, "pencil");
  const auto last = client.last(server.first_message());
  REQUIRE(last.find(client.nonce + client.nonce) != std::string::npos);
  REQUIRE_OK(server.finish(last));
  // A recorded message cannot be replayed in the next exchange, even with the same client nonce.
  const auto next = server_for(client.first(), ScramHash::kSha256, "pencil", "another nonce");
  const auto replayed = next.finish(last);
  REQUIRE_FALSE(replayed);
  REQUIRE(replayed.error().message.find("nonce") != std::string::npos);
}

TEST_CASE("SCRAM server: every change of the last message is refused") {
  ScramClient client{ScramHash::kSha256, "user", "pencil"};
  const auto server = server_for(client.first(), ScramHash::kSha256, "pencil");
  const auto last = client.last(server.first_message());
  REQUIRE_OK(server.finish(last));
  for (std::size_t i = 0; i < last.size(); ++i) {
    CAPTURE(i);
    auto changed = last;
    changed[i] = changed[i] == 'A' ? 'B' : 'A';
    REQUIRE_FALSE(server.finish(changed));
    REQUIRE_FALSE(server.finish(last.substr(0, i)));
  }
}

TEST_CASE("SCRAM server: a wrong password fails with kPermission") {
  ScramClient client{ScramHash::kSha512, "user", "pen"};
  const auto server = server_for(client.first(), ScramHash::kSha512, "pencil");
  const auto verdict = server.finish(client.last(server.first_message()));
  REQUIRE_FALSE(verdict);
  REQUIRE(verdict.error().code == ErrorCode::kPermission);
}

TEST_CASE("SCRAM server: malformed first messages are rejected") {
  using namespace std::string_literals;
  const std::pair<std::string, const char*> kCases[] = {
      {"", "no valid SCRAM header"},
      {"x,,n=user,r=abc", "no valid SCRAM header"},
      {"\0\0\0"s, "no valid SCRAM header"},
      {"p=tls-unique,,n=user,r=abc", "channel binding"},
      {"n,,", "user name"},
      {"n,,n=,r=abc", "user name"},
      {"n,,n=a=b,r=abc", "user name"},
      {"n,,n=a=2", "user name"},
      {"n,,n=a\0b,r=abc"s, "user name"},
      {"n,,m=ext,n=user,r=abc", "user name"},
      {"n,,n=user", "nonce"},
      {"n,,n=user,r=", "nonce"},
      {"n,,n=user,r=a b", "nonce"},
      {"n,,n=user,s=abc", "nonce"},
      {"n,a=admin,n=user,r=abc", "another user"},
      {"n,admin,n=user,r=abc", "another user"},
  };
  for (const auto& [token, reason] : kCases) {
    CAPTURE(token);
    const auto message = parse_scram_first_message(token);
    REQUIRE_FALSE(message);
    REQUIRE(message.error().code == ErrorCode::kMalformed);
    REQUIRE(message.error().message.find(reason) != std::string::npos);
  }
}

}  // namespace
}  // namespace millrace::broker
