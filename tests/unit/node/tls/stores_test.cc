#include "node/tls/stores.h"

#include <algorithm>
#include <fstream>
#include <iterator>

#include "node/tls/subject_name.h"
#include "security/pem_text.h"
#include "tests/support/catch.h"
#include "tests/support/source_path.h"
#include "tests/unit/node/peer/certificates.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace::node {
namespace {

std::string content(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

TlsStoreOptions golden(const std::string& name) {
  TlsStoreOptions options;
  options.file = source_path("tests/golden/certificates/") + name;
  options.password = "changeit";
  options.key_password = "changeit";
  options.setting = "ssl.keystore.location";
  return options;
}

Result<KeyPair> key_store(const TlsStoreOptions& options) {
  ASSIGN_OR_RETURN(const auto bytes, read_store(options));
  return load_key_store(bytes, options);
}

}  // namespace

TEST_CASE("the error for an unusable store says why, and quotes none of its content") {
  auto wrong = golden("keytool_17.p12");
  wrong.password = "not this one";
  auto locked = golden("locked_key.pem");
  locked.key_password = "nor this";
  for (const auto& [options, says] : std::vector<std::pair<TlsStoreOptions, std::string>>{
           {golden("none.p12"), "No such file"},
           {wrong, "check its password"},
           {locked, "check ssl.key.password"},
           {golden("trust_17.p12"), "no private key"},
           {golden("README.md"), "neither PEM nor PKCS12"}}) {
    const auto pair = key_store(options);
    REQUIRE_ERROR(pair, ErrorCode::kInvalidConfig);
    const auto& message = pair.error().message;
    INFO(message);
    REQUIRE(message.starts_with("ssl.keystore.location '" + options.file + "': "));
    REQUIRE(message.find(says) != std::string::npos);
    REQUIRE(message.find("not this one") == std::string::npos);
  }
  const auto pem = content(locked.file);
  const auto key_at = pem.find("-----BEGIN ENCRYPTED");
  for (const auto& [bytes, says] :
       std::vector<std::pair<std::string, std::string>>{{"", "neither PEM nor PKCS12"},
                                                        {"0\x82", "neither PEM nor PKCS12"},
                                                        {pem.substr(0, key_at), "no private key"},
                                                        {pem.substr(key_at), "no certificate"}}) {
    const auto pair = load_key_store(bytes, golden("x"));
    REQUIRE_ERROR(pair, ErrorCode::kInvalidConfig);
    INFO(pair.error().message);
    REQUIRE(pair.error().message.find(says) != std::string::npos);
  }
}

TEST_CASE("PEM comes in many shapes") {
  const TemporaryDirectory directory;
  const TestCa ca;
  const auto files = ca.issue(directory.path() + "/a", TestCa::Wish{});
  const auto lines = content(files.certificate_file) + content(files.key_file);
  auto one_line = lines;
  std::replace(one_line.begin(), one_line.end(), '\n', ' ');
  std::string windows;
  for (const char c : lines) windows += c == '\n' ? "\r\n" : std::string(1, c);
  // The key comes first, and the CA's certificate before the one that it signed.
  const auto turned =
      content(files.key_file) + content(files.ca_file) + content(files.certificate_file);
  for (const auto& text : {lines, one_line, windows, "Bag Attributes\n  x: y\n" + lines, turned}) {
    INFO(text);
    TlsStoreOptions options;
    options.pem = text;
    options.setting = "ssl.keystore.certificate.chain";
    const auto pair = key_store(options);
    REQUIRE_OK(pair);
    REQUIRE(subject_name(*pair->chain[0]) == "CN=node");
    REQUIRE(pair->chain.size() == (text == turned ? 2 : 1));
  }
  REQUIRE(normalize_pem(one_line) == normalize_pem(windows));
}

TEST_CASE("a key has to belong to a certificate of its store") {
  const TemporaryDirectory directory;
  const TestCa ca;
  const auto a = ca.issue(directory.path() + "/a", TestCa::Wish{});
  const auto b = ca.issue(directory.path() + "/b", TestCa::Wish{});
  TlsStoreOptions options;
  options.pem = content(a.certificate_file) + content(b.key_file);
  options.setting = "ssl.keystore.key";
  const auto pair = key_store(options);
  REQUIRE_ERROR(pair, ErrorCode::kInvalidConfig);
  REQUIRE(pair.error().message == "ssl.keystore.key: the key belongs to none of the certificates");
}

}  // namespace millrace::node
