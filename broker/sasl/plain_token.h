#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace millrace::broker {

/// RFC 4616: who, and with which password.
struct PlainToken {
  std::string user;
  std::string password;
};

/// Errors: kMalformed, also for a client that wants to act as somebody else. Messages have nothing
/// of the token.
Result<PlainToken> parse_plain_token(std::string_view token);

}  // namespace millrace::broker
