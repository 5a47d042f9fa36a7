#pragma once

#include "security/openssl_handles.h"

namespace millrace {

/// An OpenSSL library context that also has the algorithms with which Java 8 and other old programs
/// encrypt keys. Connections use the default context, which lacks them.
OSSL_LIB_CTX* legacy_context();

/// Copies an object that was read in legacy_context(), so that connections can use it.
Certificate copy_to_default_context(X509* from);
PrivateKey copy_to_default_context(EVP_PKEY* from);

/// Adds the legacy algorithms to the default context, for a client library that decrypts a key file
/// itself. Returns false if they are not installed.
bool enable_legacy_algorithms();

}  // namespace millrace
