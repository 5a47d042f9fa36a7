#pragma once

#include <optional>
#include <string>

#include "base/ids.h"

namespace millrace::aws {

/// Secret. The key id and the token have only printable ASCII.
struct Credentials {
  std::string access_key_id;
  std::string secret_access_key;
  std::string session_token{};
  std::optional<TimestampMs> expires_at{};
  std::string source{};  // for messages: "the instance profile"
};

}  // namespace millrace::aws
