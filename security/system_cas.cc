#include "security/system_cas.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <array>
#include <cstdlib>
#include <filesystem>

namespace millrace {
namespace {

constexpr std::array kSystemCaFiles = {
    "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu
    "/etc/pki/tls/certs/ca-bundle.crt",                   // Red Hat, Amazon Linux
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // the target of that link
    "/etc/ssl/ca-bundle.pem",                             // SUSE
    "/etc/ssl/cert.pem",                                  // Alpine
};

bool is_existing_file(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(path, ignored);
}

std::string path_in_variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

std::string system_ca_file(const std::string& root) {
  if (std::string file = path_in_variable("SSL_CERT_FILE"); !file.empty()) return file;
  for (const char* const path : kSystemCaFiles) {
    if (std::string file = root + path; is_existing_file(file)) return file;
  }
  return "";
}

bool has_default_ca_paths() {
  return !path_in_variable("SSL_CERT_FILE").empty() || !path_in_variable("SSL_CERT_DIR").empty() ||
         is_existing_file(X509_get_default_cert_file());
}

void trust_system_cas(SSL_CTX* context) {
  SSL_CTX_set_default_verify_paths(context);
  if (has_default_ca_paths()) return;
  // As with the default paths, an unusable file shows as an unknown CA in the handshake.
  if (SSL_CTX_load_verify_file(context, system_ca_file().c_str()) != 1) ERR_clear_error();
}

}  // namespace millrace
