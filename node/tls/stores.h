#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/tls/certificate_chain.h"
#include "node/tls/tls_options.h"

/// Key stores and trust stores: PEM, or PKCS #12 as Java's keytool writes it, also under the name
/// of .jks. Errors are kInvalidConfig, one sentence that names the setting and the file and says
/// what to do; they hold nothing of the content.
namespace millrace::node {

/// A certificate with its key.
struct KeyPair {
  std::vector<Certificate> chain;  // the certificate first, then who vouches for it
  PrivateKey key;
};

/// What is in the file, or the text in place of it.
Result<std::string> read_store(const TlsStoreOptions& options);

Result<KeyPair> parse_key_store(std::string_view bytes, const TlsStoreOptions& options);
/// At least one certificate.
Result<std::vector<Certificate>> parse_trust_store(std::string_view bytes,
                                                   const TlsStoreOptions& options);

}  // namespace millrace::node
