#include "security/client/client_file.h"

#include <cstdlib>

#include "tests/support/catch.h"

namespace millrace {
namespace {

TEST_CASE("client file: Java's and librdkafka's names give the same credentials") {
  for (const char* text :
       {"sasl.jaas.config=org.x.PlainLoginModule required username=ann password=pw;",
        "sasl.mechanisms=PLAIN\nsasl.username=ann\nsasl.password=pw"}) {
    const ClientFile file = parse_client_file(text, "f").value();
    REQUIRE(file.mechanism + file.user + file.password == "PLAINannpw");
    REQUIRE(file.others.empty());
  }
}

TEST_CASE("client file: variables are replaced once, or the error names the cause") {
  setenv("MILLRACE_TEST_SECRET", "${env:HOME}", 1);
  const std::vector<std::pair<std::string, std::string>> cases{
      {"a${env:MILLRACE_TEST_SECRET}b", "a${env:HOME}b"},
      {"${e:MILLRACE_TEST_SECRET}\nconfig.providers=e\nconfig.providers.e.class=org.apache.kafka."
       "common.config.provider.EnvVarConfigProvider",
       "${env:HOME}"},
      {"${other:x}${}$${env:", "${other:x}${}$${env:"},
      {"x\ngroup.id=${env:MILLRACE_UNSET}", "x"},
      {"${env:MILLRACE_UNSET}",
       "f:1: sasl.password: the environment variable MILLRACE_UNSET is not set"},
      {"${file:/dev/zero:key}", "f:1: sasl.password: /dev/zero cannot be read"},
      {"${file:/no/key}", "f:1: sasl.password: write ${file:PATH:KEY}"},
      {"${vault:a:b}\nconfig.providers=vault",
       "f:1: sasl.password: its config provider is Java code"}};
  for (const auto& [value, expected] : cases) {
    const auto file = parse_client_file("sasl.password=" + value, "f");
    REQUIRE((file ? file->password : file.error().message.substr(0, expected.size())) == expected);
  }
}

}  // namespace

}  // namespace millrace
