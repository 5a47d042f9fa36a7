#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "security/openssl_handles.h"

namespace millrace {

/// The private key and the certificates of a PKCS #12 store, with the certificates in stored order.
struct StoreContent {
  std::vector<Certificate> certificates;
  PrivateKey key;  // may be null
};

/// Reads a PKCS #12 store, also one encrypted with the algorithms of Java 8 that are legacy in
/// OpenSSL 3. Errors: kPermission (wrong password), kInvalidConfig. Messages do not name the store.
Result<StoreContent> read_pkcs12(std::string_view bytes, const std::string& password,
                                 const std::string& key_password = "");

}  // namespace millrace
