#include "broker/sasl/credential_lookup.h"

#include "tests/unit/broker/sasl/scram_client.h"

namespace millrace::broker {
namespace {

using controller::ScramMechanism;

TEST_CASE("credential lookup: an unknown user gets a stable, realistic fake credential") {
  const controller::ScramCredentials all{
      {{"ann", ScramMechanism::kSha256},
       make_credential(ScramHash::kSha256, "pencil", "a salt of 21 bytes..", 8192)}};
  const auto known = find_user_credential(all, {"ann", ScramMechanism::kSha256}, "secret");
  REQUIRE(known.is_real);
  const auto unknown = find_user_credential(all, {"bob", ScramMechanism::kSha256}, "secret");
  REQUIRE_FALSE(unknown.is_real);
  REQUIRE(unknown.credential.salt.size() == known.credential.salt.size());
  REQUIRE(unknown.credential.stored_key.size() == known.credential.stored_key.size());
  REQUIRE(unknown.credential.iterations == 8192);
  const auto again = find_user_credential(all, {"bob", ScramMechanism::kSha256}, "secret");
  REQUIRE(again.credential == unknown.credential);
  for (const auto& other :
       {find_user_credential(all, {"bob", ScramMechanism::kSha256}, "another secret"),
        find_user_credential(all, {"bill", ScramMechanism::kSha256}, "secret"),
        find_user_credential(all, {"ann", ScramMechanism::kSha512}, "secret")}) {
    REQUIRE_FALSE(other.is_real);
    REQUIRE(other.credential.salt != unknown.credential.salt);
  }
}

TEST_CASE("credential lookup: a fake credential is returned even if there are no users") {
  const auto made_up = find_user_credential({}, {"ann", ScramMechanism::kSha512}, "secret");
  REQUIRE_FALSE(made_up.is_real);
  REQUIRE(made_up.credential.salt.size() == 16);
  REQUIRE(made_up.credential.stored_key.size() == 64);
  REQUIRE(made_up.credential.iterations == 4096);
}

TEST_CASE("credential lookup: a session stays valid while its credential is unchanged") {
  const controller::ScramId id{"ann", ScramMechanism::kSha256};
  controller::ScramCredentials all{{id, make_credential(ScramHash::kSha256, "pencil")}};
  const std::vector<UsedCredential> used{{id, all.at(id).stored_key}};
  REQUIRE(are_credentials_current(used, all));
  all = {{id, make_credential(ScramHash::kSha256, "pencil", "another salt")}};
  REQUIRE_FALSE(are_credentials_current(used, all));
  all = {};
  REQUIRE_FALSE(are_credentials_current(used, all));
}

}  // namespace
}  // namespace millrace::broker
