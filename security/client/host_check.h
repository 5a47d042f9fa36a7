#pragma once

#include <openssl/ssl.h>

#include <string>

namespace millrace {

/// Sends `host` as the server name, and requires a certificate for it if `verifies_host`.
void expect_tls_host(SSL* connection, const std::string& host, bool verifies_host);

}  // namespace millrace
