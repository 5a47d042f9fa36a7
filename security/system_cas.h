#pragma once

#include <openssl/types.h>

#include <string>

namespace millrace {

/// Returns the PEM file of the CAs that this system trusts, or an empty string if it has none.
/// SSL_CERT_FILE takes precedence. The libraries know only the path of the distribution that built
/// them, and the portable programs run on others. `root` is a prefix of the paths, for tests.
std::string system_ca_file(const std::string& root = "");

/// Whether OpenSSL's default paths lead to CAs, or the environment overrides these paths.
bool has_default_ca_paths();

/// Trusts the CAs at OpenSSL's default paths, and system_ca_file() unless has_default_ca_paths().
void trust_system_cas(SSL_CTX* context);

}  // namespace millrace
