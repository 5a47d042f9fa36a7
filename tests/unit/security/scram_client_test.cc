#include "security/scram_client.h"

#include "tests/support/catch.h"

namespace millrace {
namespace {

constexpr std::string_view kServerFirst =
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";

ScramClient client_of_rfc() {
  return {ScramHash::kSha256, "user", "pencil", "rOprNGfwEbeRWgbNEkqO"};
}

}  // namespace

TEST_CASE("scram client: the exchange of RFC 7677") {
  auto client = client_of_rfc();
  REQUIRE(client.first_message() == "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  REQUIRE(client.final_message(kServerFirst).value() ==
          "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
          "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  REQUIRE(client.check_server("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));
  REQUIRE(client.check_server("v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=").error().code ==
          ErrorCode::kPermission);
  REQUIRE(client.check_server("v=YWJj").error().code == ErrorCode::kPermission);
  REQUIRE(client.check_server("e=invalid-proof").error().message == "invalid-proof");
  REQUIRE(client.check_server("").error().code == ErrorCode::kMalformed);
}

TEST_CASE("scram client: a false server learns nothing") {
  const std::vector<std::pair<std::string, ErrorCode>> answers = {
      {"", ErrorCode::kMalformed},
      {"r=other,s=c2FsdA==,i=4096", ErrorCode::kMalformed},
      {"r=rOprNGfwEbeRWgbNEkqO,s=c2FsdA==,i=4096", ErrorCode::kMalformed},  // no nonce of its own
      {"r=rOprNGfwEbeRWgbNEkqOx,s=,i=4096", ErrorCode::kMalformed},
      {"r=rOprNGfwEbeRWgbNEkqOx,s=c2FsdA==,i=x", ErrorCode::kMalformed},
      {"r=rOprNGfwEbeRWgbNEkqOx,s=c2FsdA==", ErrorCode::kMalformed},
      {"m=ext,r=rOprNGfwEbeRWgbNEkqOx,s=c2FsdA==,i=4096", ErrorCode::kMalformed},
      {"r=rOprNGfwEbeRWgbNEkqOx,s=c2FsdA==,i=1", ErrorCode::kUnsupported},
      {"r=rOprNGfwEbeRWgbNEkqOx,s=c2FsdA==,i=2000000000", ErrorCode::kUnsupported},
  };
  for (const auto& [answer, expected] : answers) {
    CAPTURE(answer);
    REQUIRE(client_of_rfc().final_message(answer).error().code == expected);
  }
}

TEST_CASE("scram client: names may have any character") {
  REQUIRE(ScramClient(ScramHash::kSha512, "a=b,c", "x", "n").first_message() ==
          "n,,n=a=3Db=2Cc,r=n");
}

}  // namespace millrace
