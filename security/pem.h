#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "security/openssl_handles.h"

namespace millrace {

/// Returns the certificates of a PEM text in order. Stops before the first corrupt certificate.
std::vector<Certificate> certificates_in(std::string_view pem);
/// Returns the first private key of a PEM text, or null if there is no key or `password` is wrong.
/// Legacy algorithms are accepted. Never prompts for a password.
PrivateKey private_key_in(std::string_view pem, std::string password = "");

/// Return the certificate or key as PEM text, or an empty string if OpenSSL fails. A key is written
/// as unencrypted PKCS #8.
std::string to_pem(const X509& certificate);
std::string to_pem(const EVP_PKEY& key);

}  // namespace millrace
