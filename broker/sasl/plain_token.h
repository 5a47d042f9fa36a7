#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace millrace::broker {

/// The user name and password in a token of SASL/PLAIN (RFC 4616).
struct PlainToken {
  std::string user;
  std::string password;
};

/// Parses a SASL/PLAIN token. Errors: kMalformed if the token is invalid, or if its authorization
/// id names another user. Error messages never quote the token.
Result<PlainToken> parse_plain_token(std::string_view token);

}  // namespace millrace::broker
