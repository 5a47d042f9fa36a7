#pragma once

#include <openssl/pem.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "node/tls/certificate_chain.h"

namespace millrace::node {

/// What a store holds, in its order.
struct StoreContent {
  std::vector<Certificate> certificates;
  PrivateKey key;  // may be null
};

/// Reads a PKCS #12 store, also one under the old algorithms of Java 8 that OpenSSL 3 has set
/// aside. Errors: kInvalidConfig, half a sentence without the name of the store.
Result<StoreContent> read_pkcs12(std::string_view bytes, const std::string& password,
                                 const std::string& key_password = "");

/// Reads a key in PEM, also one under those old algorithms. Null if it cannot be read.
PrivateKey read_pem_key(BIO& pem, pem_password_cb* give_password, void* password);

}  // namespace millrace::node
