#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {
namespace {

Acl allow(std::string name, std::string principal = "User:a") {
  return {.name = std::move(name), .principal = std::move(principal), .host = "*"};
}
ScramChange set(std::string user, std::int32_t iterations = 4096) {
  return {{std::move(user), ScramMechanism::kSha256},
          ScramCredential{"salt", "stored", "server", iterations}};
}
ScramChange remove(std::string user) {
  return {{std::move(user), ScramMechanism::kSha256}, std::nullopt};
}

/// A cluster that has the version for users and ACLs.
struct Secured : ThreeBrokers {
  Secured() {
    const FeatureChange up{std::string(kVersionFeature), 3, FeatureUpgrade::kUpgrade};
    REQUIRE(!run(UpdateFeatures{{up}}).items.at(0).error);
    entries = 0;
  }
  const Acls& acls() { return *controller.committed()->acls(); }
  const ScramCredentials& credentials() { return *controller.committed()->scram_credentials(); }
};

}  // namespace

TEST_CASE("users and ACLs wait for the cluster's version") {
  ThreeBrokers f;
  for (const auto& result : {f.run(CreateAcls{{allow("t")}}), f.run(DeleteAcls{{{}}}),
                             f.run(AlterScramCredentials{{set("a")}})}) {
    require_refused(result, ErrorCode::kUnsupportedVersion,
                    "need millrace.version 3, the cluster is at 2");
  }
  REQUIRE(f.entries == 0);
}

TEST_CASE("an ACL is created once, and creating it again succeeds") {
  Secured f;
  const auto result = f.run(CreateAcls{{allow("t"), allow("t"), allow(""), allow("u", "a")}});
  REQUIRE(!result.items.at(0).error);
  REQUIRE(!result.items.at(1).error);
  REQUIRE(result.items.at(2).error->code == ErrorCode::kInvalidRequest);
  REQUIRE(result.items.at(3).error->message.find("User:alice") != std::string::npos);
  REQUIRE(!f.run(CreateAcls{{allow("t")}}).items.at(0).error);
  REQUIRE(f.entries == 1);
  REQUIRE((f.acls() == Acls{allow("t")}));
}

TEST_CASE("a network as the host of an ACL has to be well formed, and waits for version 4") {
  Secured f;
  Acl acl = allow("t");
  acl.host = "10.0.0.0/33";
  REQUIRE(f.run(CreateAcls{{acl}}).items.at(0).error.value().code == ErrorCode::kInvalidRequest);
  acl.host = "10.0.0.0/8";
  REQUIRE(f.run(CreateAcls{{acl}}).items.at(0).error.value().code ==
          ErrorCode::kUnsupportedVersion);
}

TEST_CASE("ACLs are deleted by filters, and the result lists the matches") {
  Secured f;
  auto prefixed = allow("or");
  prefixed.pattern = PatternType::kPrefixed;
  REQUIRE(!f.run(CreateAcls{{allow("orders"), allow("*"), prefixed, allow("else")}}).error);
  AclFilter filter;
  filter.pattern = AclFilter::Pattern::kMatch;
  filter.name = "orders";
  AclFilter all_of_b;
  all_of_b.principal = "User:b";
  const auto result = f.run(DeleteAcls{{filter, all_of_b}});
  REQUIRE((result.items.at(0).acls == std::vector{allow("*"), allow("orders"), prefixed}));
  REQUIRE(result.items.at(1).acls.empty());
  REQUIRE((f.acls() == Acls{allow("else")}));
}

TEST_CASE("credentials are set, replaced and deleted") {
  Secured f;
  REQUIRE(!f.run(AlterScramCredentials{{set("a"), set("b")}}).items.at(1).error);
  const auto result =
      f.run(AlterScramCredentials{{set("a", 8192), remove("b"), remove("c"), set("d", 4095)}});
  REQUIRE(!result.items.at(0).error);
  REQUIRE(!result.items.at(1).error);
  REQUIRE(result.items.at(2).error->code == ErrorCode::kNotFound);
  REQUIRE(result.items.at(3).error->code == ErrorCode::kInvalidRequest);
  REQUIRE(f.credentials().size() == 1);
  REQUIRE(f.credentials().begin()->second.iterations == 8192);
}

TEST_CASE("a credential that is named twice in one command is left alone") {
  Secured f;
  const auto result = f.run(AlterScramCredentials{{set("a"), remove("a")}});
  for (const auto& item : result.items) REQUIRE(item.error->code == ErrorCode::kInvalidRequest);
  REQUIRE(f.credentials().empty());
}

}  // namespace millrace::controller
