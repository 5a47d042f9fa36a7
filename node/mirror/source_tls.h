#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "node/mirror/source_file.h"

/// The client's side of TLS towards the source of a mirror.
namespace millrace::node {

/// Loads the stores. Blocks. Errors: kInvalidConfig.
Result<std::shared_ptr<SSL_CTX>> make_source_tls_context(const SourceTlsOptions& options);

}  // namespace millrace::node
