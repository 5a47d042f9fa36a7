#include "node/tls/principal_rules.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("rules make names of users out of subjects") {
  struct Case {
    const char* rules;
    const char* subject;
    const char* name;  // null: no rule fits
  };
  const char* const service = "CN=kafka1,OU=ServiceUsers,O=Org,C=DE";
  for (const auto& [rules, subject, name] : std::vector<Case>{
           {"", service, service},
           {"DEFAULT", service, service},
           {" DEFAULT , ", service, service},
           {"RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/", service, "kafka1"},
           {"RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/", "CN=x", nullptr},
           {"RULE:^CN=(.*?),OU=Other.*$/$1/,DEFAULT", service, service},
           {"RULE:^CN=(.*?),OU=(.*?),O=(.*?),C=(.*?)$/$1@$2/L", service, "kafka1@serviceusers"},
           {"RULE:^CN=([^,]*).*/$1/U\n,DEFAULT", service, "KAFKA1"},
           {"RULE:^CN=([^,]*).*/a\\/$1$7\\$1$/", service, "a/kafka1$7$1$"},
           {"RULE:CN=(.*)\\/x,O=(.*)/$2/,DEFAULT", "CN=a/x,O=b", "b"},
           {"RULE:^CN=([^,]*)/$1/", service, nullptr},
           {"RULE:^CN=([0-9]{2,3}),.*/$1/,RULE:^.*$/nobody/", service, "nobody"},
       }) {
    INFO(rules);
    const auto parsed = PrincipalRules::parse(rules);
    REQUIRE_OK(parsed);
    REQUIRE(parsed->name_of(subject) ==
            (name == nullptr ? std::nullopt : std::optional<std::string>(name)));
  }
}

TEST_CASE("rules that cannot be followed are refused") {
  for (const auto& [rules, says] : std::vector<std::pair<const char*, const char*>>{
           {"RULE:^CN=.*$/$1/", "every client would be the same user"},
           {"RULE:^CN=(.*)$/user-$2/", "every client would be the same user"},
           {"RULE:^CN=(.*)$/${1}/", "every client the same user"},
           {"RULE:^CN=(?!admin).*/$1/", "look-ahead"},
           {"RULE:(a)\\1/x/", "references to groups"},
           {"RULE:(/x/", "missing )"},
           {"RULE:abc", "is not RULE:PATTERN/REPLACEMENT/[LU]"},
           {"RULE:a/b", "is not RULE:PATTERN/REPLACEMENT/[LU]"},
           {"RULE:a/b/X", "neither DEFAULT nor RULE"},
           {"default", "neither DEFAULT nor RULE"},
           {"DEFAULTS", "neither DEFAULT nor RULE"},
           {"RULE:()()()()()()()()()()/x/", "10 groups"},
       }) {
    INFO(rules);
    const auto parsed = PrincipalRules::parse(rules);
    REQUIRE_ERROR(parsed, ErrorCode::kInvalidConfig);
    INFO(parsed.error().message);
    REQUIRE(parsed.error().message.find(says) != std::string::npos);
  }
}

}  // namespace millrace::node
