#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "security/openssl_handles.h"

namespace millrace {

/// The certificates of a PEM text, in its order, up to the first one that is corrupt.
std::vector<Certificate> certificates_in(std::string_view pem);
/// The first private key of a PEM text; null if there is none or `password` does not decrypt it.
/// Legacy algorithms are accepted. Never prompts for a password.
PrivateKey private_key_in(std::string_view pem, std::string password = "");

/// Empty if OpenSSL fails. The key is written as unencrypted PKCS #8.
std::string to_pem(const X509& certificate);
std::string to_pem(const EVP_PKEY& key);

}  // namespace millrace
