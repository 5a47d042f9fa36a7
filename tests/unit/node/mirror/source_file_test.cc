#include "node/mirror/source_file.h"

#include <absl/strings/str_replace.h>

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

const std::string kSourceFile = R"(# from the console of MSK
bootstrap.servers=b-1.example:9096, SASL_SSL://[::1]:9097
security.protocol=SASL_SSL
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
    username="mirror" \
    password="hunter two";
ssl.truststore.location=/etc/ca.pem
group.id=unused
)";

TEST_CASE("source file: a Java client's file is read, also as Windows saves it") {
  const std::string windows = "\xEF\xBB\xBF" + absl::StrReplaceAll(kSourceFile, {{"\n", "\r\n"}});
  for (const std::string& text : {kSourceFile, windows}) {
    const SourceOptions options = parse_source_file(text, "old.properties").value();
    REQUIRE(
        (options.bootstrap_servers == std::vector<HostPort>{{"b-1.example", 9096}, {"::1", 9097}}));
    REQUIRE(options.credentials.value().user == "mirror");
    REQUIRE(options.credentials.value().password == "hunter two");
    REQUIRE(options.tls.value().trust_store.file == "/etc/ca.pem");
    REQUIRE(options.tls.value().verifies_host);
    REQUIRE(options.ignored_lines == std::vector<std::string>{"old.properties:9"});
  }
}

TEST_CASE("source file: an error names its cause, and never the password") {
  std::string many_servers;
  for (std::size_t i = 0; i < kSourceBootstrapServersMax; ++i) many_servers += "h:1,";
  const struct {
    std::string from;
    std::string to;
    std::string cause;
  } cases[] = {
      {"bootstrap.servers", "#", "bootstrap.servers is missing"},
      {"b-1.example:9096", "b-1.example", "number 1, that is not HOST:PORT"},
      {"b-1.example", "mirror:hunter@b-1.example", "not HOST:PORT"},
      {"b-1.example:9096,", many_servers, "more than 64"},
      {"=SASL_SSL", "=TLS", "security.protocol has to be"},
      {"security.protocol", "security.protcol", "did you mean security.protocol?"},
      {"=SCRAM-SHA-512", "=AWS_MSK_IAM", "needs IAMLoginModule"},
      {"=SCRAM-SHA-512", "=GSSAPI", "enable SCRAM at the source"},
      {"password=", "pass=", "lacks username or password"},
      {"two\";", "two", "sasl.jaas.config"},
      {"\"mirror\" \\", "\"mirror\"", "sasl.jaas.config"},
      {"group.id=unused", "ssl.keystore.key=hunter", "need each other"},
      {"ca.pem\ngroup.id=unused", "ca.pem\\\nssl.truststore.password=hunter", "the next line"},
      {"group.id=unused", "hunter\\u12", "old.properties:9"},
  };
  for (const auto& [from, to, cause] : cases) {
    INFO(from << " becomes " << to);
    const auto options =
        parse_source_file(absl::StrReplaceAll(kSourceFile, {{from, to}}), "old.properties");
    REQUIRE_ERROR(options, ErrorCode::kInvalidConfig);
    INFO(options.error().message);
    REQUIRE(options.error().message.find(cause) != std::string::npos);
    REQUIRE(options.error().message.find("hunter") == std::string::npos);
  }
}

}  // namespace
}  // namespace millrace::node
