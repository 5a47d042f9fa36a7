#pragma once

#include "security/openssl_handles.h"

namespace millrace {

/// Returns an OpenSSL library context that includes the legacy algorithms with which Java 8 and
/// other old programs encrypt keys. TLS connections use the default context, which lacks these
/// algorithms.
OSSL_LIB_CTX* legacy_context();

/// Return a copy, in the default context, of a certificate or key that was read in
/// legacy_context(). TLS connections can use the copy.
Certificate copy_to_default_context(X509* from);
PrivateKey copy_to_default_context(EVP_PKEY* from);

/// Adds the legacy algorithms to the default context, for a client library that decrypts a key file
/// itself. Returns false if the legacy algorithms are not installed.
bool enable_legacy_algorithms();

}  // namespace millrace
