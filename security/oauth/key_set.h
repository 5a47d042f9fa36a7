#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"

namespace millrace::oauth {

/// The most keys that a key set may have.
inline constexpr std::size_t kKeysMax = 256;

/// What is wrong with an empty key set.
inline constexpr const char* kNoUsableKey =
    "the key set has no usable key; a key needs a kid, and has to be an EC key or an RSA key of at "
    "least 2,048 bits for signatures";

/// The public keys with which an identity provider signs tokens (RFC 7517). Immutable; any thread
/// may use it.
class KeySet {
 public:
  /// Skips the keys that cannot verify a token here: symmetric keys, keys for encryption, keys
  /// without an id, and RSA keys below 2,048 bits. The result may be empty. Errors: kMalformed.
  static Result<KeySet> parse(std::string_view json);

  [[nodiscard]] std::size_t size() const { return keys_.size(); }
  [[nodiscard]] bool contains(const std::string& key_id) const { return keys_.contains(key_id); }

  /// Returns the payload of a signed token (RFC 7515) if one of the keys has signed it. Errors:
  /// kNotFound if no usable key has the token's key id, and otherwise kPermission.
  [[nodiscard]] Result<std::string> verify(std::string_view token) const;

 private:
  struct Key;

  std::multimap<std::string, std::shared_ptr<const Key>> keys_;  // by key id
  std::map<std::string, std::string> skipped_;                   // the reasons, by key id
};

/// The header of a token, whose signature is not verified yet.
struct TokenHeader {
  std::string algorithm;
  std::string key_id;
};

/// Errors: kPermission, unless the token is a JWT with a key id and an asymmetric algorithm.
Result<TokenHeader> read_token_header(std::string_view token);

}  // namespace millrace::oauth
