#pragma once

#include <openssl/ssl.h>

#include <string>
#include <string_view>
#include <vector>

#include "node/tls/tls_options.h"
#include "security/key_store.h"

/// The key store and trust store of a listener or of a mirror, as settings name them. Errors are
/// kInvalidConfig: one sentence that names the setting and the file, and quotes none of the
/// content.
namespace millrace::node {

/// Returns the contents of the store's file, or the PEM text that is configured instead.
Result<std::string> read_store(const TlsStoreOptions& options);

Result<KeyPair> load_key_store(std::string_view bytes, const TlsStoreOptions& options);
/// Returns at least one certificate.
Result<std::vector<Certificate>> load_trust_store(std::string_view bytes,
                                                  const TlsStoreOptions& options);

/// Makes the connections of `context` present the pair.
Status use_key_pair(SSL_CTX* context, const KeyPair& pair, const TlsStoreOptions& options);

}  // namespace millrace::node
