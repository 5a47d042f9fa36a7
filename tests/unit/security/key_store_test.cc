#include "security/key_store.h"

#include <absl/strings/str_replace.h>

#include <filesystem>
#include <fstream>

#include "security/certificate_chain.h"
#include "security/pem.h"
#include "tests/support/catch.h"
#include "tests/support/source_path.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace {

namespace {

std::string golden_store(const std::string& name) {
  return read_store_file(source_path("tests/golden/certificates/") + name).value();
}

StorePasswords golden_passwords() {
  return {"changeit", "changeit"};
}

}  // namespace

TEST_CASE("key stores of every age are read, whatever their names say") {
  for (const auto* name : {"keytool_17.p12", "keytool_8.p12", "really_pkcs12.jks",
                           "java_format.jks", "locked_key.pem"}) {
    INFO(name);
    const auto pair = parse_key_store(golden_store(name), golden_passwords());
    REQUIRE_OK(pair);
    REQUIRE(pair->chain.size() == 1);
    REQUIRE(common_name(*pair->chain[0]) == "broker.example.org");
    REQUIRE(X509_check_private_key(pair->chain[0].get(), pair->key.get()) == 1);
    REQUIRE_OK(parse_key_store(to_pem(*pair->key) + to_pem(*pair->chain[0]), {}));
  }
  for (const auto* name : {"trust_17.p12", "trust_8.p12", "java_format.jks", "locked_key.pem"}) {
    INFO(name);
    const auto trusted = parse_trust_store(golden_store(name), golden_passwords());
    REQUIRE_OK(trusted);
    REQUIRE(trusted->size() == 1);
  }
}

TEST_CASE("a wrong password and the keys of JCEKS have their own error codes") {
  REQUIRE_ERROR(parse_key_store(golden_store("keytool_17.p12"), {"wrong", ""}),
                ErrorCode::kPermission);
  REQUIRE_ERROR(parse_key_store(golden_store("locked_key.pem"), {}), ErrorCode::kPermission);
  std::string jks = golden_store("java_format.jks");
  REQUIRE_ERROR(parse_key_store(jks, {"wrong", "changeit"}), ErrorCode::kPermission);
  REQUIRE_ERROR(parse_key_store(jks, {"changeit", "wrong"}), ErrorCode::kPermission);
  REQUIRE_OK(parse_key_store(jks, {"changeit", ""}));
  for (std::size_t size = 0; size < jks.size(); ++size)
    REQUIRE_ERROR(parse_trust_store(jks.substr(0, size), {}), ErrorCode::kInvalidConfig);
  REQUIRE_ERROR(parse_key_store(jks.replace(0, 4, "\xce\xce\xce\xce"), {}),
                ErrorCode::kUnsupported);
}

TEST_CASE("a PEM trust store trusts its CERTIFICATE blocks and nothing else") {
  const auto with_key = golden_store("locked_key.pem");
  const auto pem = to_pem(*certificates_in(with_key).at(0));
  const auto other_label = absl::StrReplaceAll(pem, {{"CERTIFICATE", "TRUSTED CERTIFICATE"}});
  REQUIRE_FALSE(
      parse_trust_store(other_label + pem + absl::StrReplaceAll(pem, {{"MII", "M!I"}}), {}));
  for (const auto& text : {with_key, "0 s:CN=broker\n" + pem, other_label + pem}) {
    INFO(text);
    const auto trusted = parse_trust_store(text, {});
    REQUIRE_OK(trusted);
    REQUIRE(trusted->size() == 1);
  }
}

TEST_CASE("a store file is read up to the size limit") {
  const node::TemporaryDirectory directory;
  const auto file = directory.path() + "/store";
  std::ofstream(file).close();
  REQUIRE(read_store_file(file).error().message == "it is empty");
  std::filesystem::resize_file(file, kStoreBytesMax);
  REQUIRE(read_store_file(file).value().size() == kStoreBytesMax);
  std::filesystem::resize_file(file, kStoreBytesMax + 1);
  REQUIRE_ERROR(read_store_file(file), ErrorCode::kIo);
}

}  // namespace millrace
