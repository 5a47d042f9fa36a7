#include "security/client/host_check.h"

#include <openssl/x509v3.h>

#include "base/ip_address.h"

namespace millrace {

void expect_tls_host(SSL* connection, const std::string& host, bool verifies_host) {
  const bool is_address = parse_ip_address(host).has_value();
  if (!is_address) SSL_set_tlsext_host_name(connection, host.c_str());
  if (!verifies_host) return;
  const int is_set = is_address
                         ? X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(connection), host.c_str())
                         : SSL_set1_host(connection, host.c_str());
  // No certificate is valid for this reserved name, so the handshake fails.
  if (is_set != 1 || host.empty()) SSL_set1_host(connection, "invalid.invalid");
}

}  // namespace millrace
