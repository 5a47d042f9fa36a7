// Answers of Kafka's own authorizer: tests/golden/acls/README.md.
#include <fstream>
#include <sstream>

#include "controller/metadata/acl_rules.h"
#include "tests/support/catch.h"
#include "tests/support/source_path.h"

namespace millrace::controller {
namespace {

template <class Enum>
Enum read_number(std::istream& line) {
  int number = 0;
  REQUIRE(static_cast<bool>(line >> number));
  return static_cast<Enum>(number);
}
std::string read_word(std::istream& line) {
  std::string word;
  REQUIRE(static_cast<bool>(line >> word));
  return word;
}

Acl read_acl(std::istream& line) {
  Acl acl;
  acl.resource = read_number<ResourceType>(line);
  acl.pattern = read_number<PatternType>(line);
  for (std::string* text : {&acl.name, &acl.principal, &acl.host}) *text = read_word(line);
  acl.operation = read_number<Operation>(line);
  acl.permission = read_number<Permission>(line);
  return acl;
}

struct Judged {
  Acls acls;
  AccessPolicy policy;
  std::size_t answers = 0;

  void begin(std::istream& line) {
    acls = {};
    policy = {};
    policy.allow_without_acls = read_word(line) == "open";
    const auto super_user = read_word(line);
    if (super_user != "-") policy.super_users.insert(super_user);
  }
  [[nodiscard]] AclDecision answer(const std::string& kind, std::istream& line) const {
    const AclRules rules(std::make_shared<const Acls>(acls), policy);
    const auto principal = read_word(line);
    const auto host = read_word(line);
    if (kind == "any")
      return rules.decide_any(principal, host, Operation::kWrite, ResourceType::kTopic);
    const auto type = read_number<ResourceType>(line);
    const auto operation = read_number<Operation>(line);
    return rules.decide(principal, host, operation, type, read_word(line));
  }
};

TEST_CASE("ACLs: decided as by Kafka's authorizer") {
  std::ifstream file(source_path("tests/golden/acls/decisions.golden"));
  Judged judged;
  for (std::string text; std::getline(file, text);) {
    CAPTURE(text);
    std::istringstream line(text);
    const auto kind = read_word(line);
    if (kind == "list") {
      judged.begin(line);
    } else if (kind == "acl") {
      judged.acls.insert(read_acl(line));
    } else {
      const AclDecision decision = judged.answer(kind, line);
      REQUIRE((decision.is_allowed ? "ALLOWED" : "DENIED") == read_word(line));
      ++judged.answers;
    }
  }
  REQUIRE(judged.answers > 1'900);
}

}  // namespace
}  // namespace millrace::controller
