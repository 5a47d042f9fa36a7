#include "cli/client/command_config.h"

#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include <fstream>
#include <map>
#include <sstream>

#include "tests/support/catch.h"
#include "tests/support/source_path.h"
#include "tests/unit/cli/support/fake_node.h"
#include "tests/unit/cli/support/run_cli.h"
#include "tests/unit/cli/support/tls_identity.h"

namespace millrace::cli {
namespace {

using Translated = std::map<std::string, std::string>;

Translated translated(std::string_view text) {
  const auto config = parse_command_config(text, "client.properties");
  INFO((config ? "" : config.error().message));
  REQUIRE(config.has_value());
  return {config->properties.begin(), config->properties.end()};
}

std::string refusal(std::string_view text) {
  const auto config = parse_command_config(text, "client.properties");
  REQUIRE_FALSE(config.has_value());
  REQUIRE(config.error().exit == ExitCode::kUsage);
  REQUIRE((config.error().message + config.error().hint).find("s3cret") == std::string::npos);
  return config.error().message;
}

std::string content_of(const std::string& path) {
  std::ifstream file(path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

/// A store as keytool makes it: with the key and its certificate, or with the certificate alone.
std::string pkcs12_store(const test::TlsIdentity& identity, bool has_key) {
  const std::string file = identity.certificate_file() + (has_key ? ".key.p12" : ".trust.p12");
  X509* const certificate = SSL_CTX_get0_certificate(identity.server_context());
  EVP_PKEY* const key = has_key ? SSL_CTX_get0_privatekey(identity.server_context()) : nullptr;
  STACK_OF(X509)* const others = sk_X509_new_null();
  if (!has_key) sk_X509_push(others, certificate);
  PKCS12* const store = PKCS12_create("s3cret", "millrace", key, has_key ? certificate : nullptr,
                                      others, 0, 0, 0, 0, 0);
  REQUIRE(store != nullptr);
  BIO* const out = BIO_new_file(file.c_str(), "wb");
  REQUIRE(i2d_PKCS12_bio(out, store) == 1);
  BIO_free(out);
  PKCS12_free(store);
  sk_X509_free(others);
  return file;
}

}  // namespace

TEST_CASE("command config: Kafka's names become librdkafka's") {
  const auto config = parse_command_config(
      "bootstrap.servers=a:9092,b:9092\n"
      "security.protocol=SASL_SSL\n"
      "sasl.mechanism=SCRAM-SHA-512\n"
      "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "
      "username=\"ann\" password=\"s3cret\";\n"
      "ssl.endpoint.identification.algorithm=\n"
      "client.id=tool\n"
      "request.timeout.ms=1000\n"
      "my.interceptor.level=3\n",
      "client.properties");
  REQUIRE(config.has_value());
  REQUIRE(config->bootstrap_servers == "a:9092,b:9092");
  REQUIRE(Translated(config->properties.begin(), config->properties.end()) ==
          Translated{{"client.id", "tool"},
                     {"sasl.mechanism", "SCRAM-SHA-512"},
                     {"sasl.password", "s3cret"},
                     {"sasl.username", "ann"},
                     {"security.protocol", "sasl_ssl"},
                     {"ssl.endpoint.identification.algorithm", "none"}});
}

TEST_CASE("command config: files as people save them") {
  const auto config = translated(
      "\xEF\xBB\xBF# a comment\r\n"
      "security.protocol = SASL_PLAINTEXT\r\n"
      "sasl.jaas.config = org.apache.kafka.common.security.plain.PlainLoginModule required \\\r\n"
      "    username='ann' \\\r\n"
      "    password=\"a;b = \\\\\"c\\\\\"\";\r\n");
  REQUIRE(config.at("security.protocol") == "sasl_plaintext");
  REQUIRE(config.at("sasl.mechanism") == "PLAIN");
  REQUIRE(config.at("sasl.username") == "ann");
  REQUIRE(config.at("sasl.password") == "a;b = \"c\"");
}

TEST_CASE("command config: mistakes are named, and passwords are not") {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"sasl.mechansim=PLAIN", "client.properties:1: there is no property sasl.mechansim"},
      {"s3cret", "client.properties:1: not a line"},
      {"sasl.jaas.config=org.x.ScramLoginModule required password=\"s3cret\";", "lacks username"},
      {"sasl.jaas.config=org.x.ScramLoginModule required username=a password=\"s3cret;",
       "has an unterminated quote"},
      {"sasl.jaas.config=com.x.Krb5LoginModule required password=s3cret;", "names a login module"},
      {"sasl.jaas.config=org.x.PlainLoginModule required s3cret;", "is not name=\"value\""},
      {"sasl.jaas.config=a.IAMLoginModule required awsProfileName=s3cret;",
       "client.properties: sasl.jaas.config: awsProfileName is not supported"},
      {"sasl.jaas.config=s3cret", "names no login module"},
      {"ssl.truststore.location=/nowhere/t.jks", "/nowhere/t.jks cannot be used: No such file"},
  };
  for (const auto& [text, expected] : cases) {
    CAPTURE(text);
    REQUIRE(refusal(text).find(expected) != std::string::npos);
  }
}

TEST_CASE("command config: certificates and keys come out of PEM and PKCS12 alike") {
  const test::TlsIdentity identity;
  const auto certificate = content_of(identity.certificate_file());
  const auto begin = certificate.find("-----BEGIN CERTIFICATE-----");
  const auto pem = certificate.substr(begin);

  REQUIRE(
      translated("ssl.truststore.location=" + identity.certificate_file()).at("ssl.ca.location") ==
      identity.certificate_file());

  const auto trust = pkcs12_store(identity, false);
  const auto with_trust =
      translated("ssl.truststore.location=" + trust + "\nssl.truststore.password=s3cret");
  REQUIRE(content_of(with_trust.at("ssl.ca.location")).find(pem.substr(0, 200)) !=
          std::string::npos);
  REQUIRE(refusal("ssl.truststore.location=" + trust + "\nssl.truststore.password=x")
              .find("its password is wrong") != std::string::npos);

  const auto own = translated("ssl.keystore.location=" + pkcs12_store(identity, true) +
                              "\nssl.keystore.password=s3cret");
  REQUIRE(content_of(own.at("ssl.certificate.location")).find(pem.substr(0, 200)) !=
          std::string::npos);
  REQUIRE(content_of(own.at("ssl.key.location")).find("PRIVATE KEY") != std::string::npos);

  // In a setting, on one line.
  const auto in_line = translated("ssl.truststore.certificates=" + test::replaced(pem, "\n", " "));
  REQUIRE(content_of(in_line.at("ssl.ca.location")) == pem);
}

TEST_CASE("command config: a PEM key store on one line is read, as a node reads it") {
  const auto pem = content_of(source_path("tests/golden/certificates/locked_key.pem"));
  const test::TlsIdentity names;  // for a name of a temporary file
  const auto file = names.certificate_file() + ".line";
  std::ofstream(file) << test::replaced(pem, "\n", " ");
  const auto config = translated("ssl.keystore.location=" + file + "\nssl.key.password=changeit");
  REQUIRE(content_of(config.at("ssl.certificate.location"))
              .starts_with("-----BEGIN CERTIFICATE-----\n"));
  REQUIRE(content_of(config.at("ssl.key.location")).starts_with("-----BEGIN PRIVATE KEY-----\n"));
}

TEST_CASE("command config: a JCEKS store with a secret key says how to convert it") {
  const test::TlsIdentity identity;
  const auto file = identity.certificate_file() + ".jks";
  std::ofstream(file) << std::string("\xCE\xCE\xCE\xCE\0\0\0\2\0\0\0\1\0\0\0\3", 16);
  const auto config = parse_command_config("ssl.truststore.location=" + file, "f");
  REQUIRE_FALSE(config.has_value());
  REQUIRE(config.error().hint.find("keytool -importkeystore") != std::string::npos);
}

TEST_CASE("command config: the command line wins over the file, and the file over the rest") {
  test::FakeCluster cluster;
  auto& broker = cluster.brokers.emplace_back();
  broker.node_id = NodeId(1);
  broker.host = "127.0.0.1";
  cluster.login = test::FakeLogin{.user = "ann", .password = "s3cret"};
  const test::FakeNode node(cluster);
  const test::TlsIdentity names;  // for a name of a temporary file
  const auto file = names.certificate_file() + ".properties";
  std::ofstream(file) << "bootstrap.servers=" << node.address()
                      << "\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
                         "sasl.jaas.config=a.ScramLoginModule required username=\"ann\" "
                         "password=\"s3cret\";\n";
  const std::map<std::string, std::string> elsewhere{{"MILLRACE_BOOTSTRAP_SERVERS", "127.0.0.1:1"}};
  REQUIRE(test::run_cli({"--command-config", file, "topic", "list"}, {.environment = elsewhere})
              .exit_code == 0);
  REQUIRE(test::run_cli({"topic", "list"}, {.environment = {{"MILLRACE_COMMAND_CONFIG", file}}})
              .exit_code == 0);
  const auto refused =
      test::run_cli({"--command-config", file, "-X", "sasl.username=bob", "topic", "list"});
  REQUIRE(refused.exit_code == 1);
  REQUIRE(refused.err.find("refused to authenticate bob") != std::string::npos);
  REQUIRE(
      test::run_cli({"--command-config", file, "-b", "127.0.0.1:1", "topic", "list"}).exit_code ==
      3);
}

}  // namespace millrace::cli
