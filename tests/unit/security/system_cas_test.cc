#include "security/system_cas.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>

#include "tests/support/catch.h"

namespace millrace {
namespace {

/// An empty root folder. SSL_CERT_FILE is unset while it exists.
struct SystemRoot {
  SystemRoot() {
    REQUIRE(::mkdtemp(path.data()) != nullptr);
    if (const char* const value = std::getenv("SSL_CERT_FILE")) saved_variable = value;
    ::unsetenv("SSL_CERT_FILE");
  }
  ~SystemRoot() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
    ::unsetenv("SSL_CERT_FILE");
    if (saved_variable) ::setenv("SSL_CERT_FILE", saved_variable->c_str(), 1);
  }

  std::string add(const std::string& name) const {
    const std::filesystem::path file = path + name;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << "certificates";
    return file;
  }

  std::string path = std::filesystem::temp_directory_path() / "millrace-cas-XXXXXX";
  std::optional<std::string> saved_variable;
};

}  // namespace

TEST_CASE("the CAs of Debian, Red Hat, SUSE and Alpine are found") {
  for (const char* const name :
       {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    const SystemRoot root;
    REQUIRE(system_ca_file(root.path).empty());
    const std::string file = root.add(name);
    REQUIRE(system_ca_file(root.path) == file);
  }
}

TEST_CASE("SSL_CERT_FILE replaces the system's CAs unless it is empty") {
  const SystemRoot root;
  const std::string file = root.add("/etc/ssl/cert.pem");
  ::setenv("SSL_CERT_FILE", "/missing/ca.pem", 1);
  REQUIRE(system_ca_file(root.path) == "/missing/ca.pem");
  REQUIRE(has_default_ca_paths());
  ::setenv("SSL_CERT_FILE", "", 1);
  REQUIRE(system_ca_file(root.path) == file);
}

}  // namespace millrace
