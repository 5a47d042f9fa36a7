#pragma once

#include <optional>

#include "security/pkcs12.h"

namespace millrace {

/// Reads a store in Java's format JKS, or the certificates of a JCEKS store (docs/formats/jks.md).
/// As in Java, an empty `password` skips the integrity check. With `key_password`, the result has
/// one private key; without it, the certificates that Java would trust. Errors: kPermission
/// (a wrong password), kUnsupported (a key of JCEKS), kInvalidConfig.
Result<StoreContent> read_jks(std::string_view bytes, const std::string& password,
                              const std::optional<std::string>& key_password);

}  // namespace millrace
