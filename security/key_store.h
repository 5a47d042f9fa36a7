#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "security/openssl_handles.h"

namespace millrace {

/// The maximum size of a key store or trust store. Java's store of all public CAs has 200 KB.
inline constexpr std::size_t kStoreBytesMax = std::size_t{16} << 20;

/// The format of a key store or trust store. The content decides, not the name of the file.
enum class StoreFormat {
  kPem,  // also used for unrecognised content
  kPkcs12,
  kJks,  // or JCEKS: Java's own formats
};
StoreFormat store_format(std::string_view bytes);
/// The keytool command that converts a JCEKS file to PKCS #12.
std::string jks_conversion_command(const std::string& file);

struct StorePasswords {
  std::string store;  // ssl.keystore.password or ssl.truststore.password
  std::string key;    // ssl.key.password
};

/// A private key with its certificates.
struct KeyPair {
  std::vector<Certificate> chain;  // the key's certificate first, then each one's issuer
  PrivateKey key;
  std::vector<Certificate> others;  // in the store, but not part of the chain
};

/// Returns the content of a key store or trust store file. Errors: kIo, whose message is only the
/// reason, such as "it is empty".
Result<std::string> read_store_file(const std::string& file);

/// Returns the private key and certificates of a key store. This function and parse_trust_store()
/// have the same errors: kUnsupported (JCEKS), kPermission (a wrong password), kInvalidConfig.
/// Error messages neither name the store nor quote its content.
Result<KeyPair> parse_key_store(std::string_view bytes, const StorePasswords& passwords);
/// Returns the certificates of a trust store, at least one. A private key in a PEM text is ignored.
Result<std::vector<Certificate>> parse_trust_store(std::string_view bytes,
                                                   const StorePasswords& passwords);

}  // namespace millrace
