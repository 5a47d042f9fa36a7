#include "broker/sasl/plain_token.h"

namespace millrace::broker {

Result<PlainToken> parse_plain_token(std::string_view token) {
  const auto first = token.find('\0');
  const auto second = first == std::string_view::npos ? first : token.find('\0', first + 1);
  if (second == std::string_view::npos || token.find('\0', second + 1) != std::string_view::npos) {
    return fail(ErrorCode::kMalformed,
                "the token does not consist of three parts: authorization id, user and password");
  }
  const auto acts_as = token.substr(0, first);
  const auto user = token.substr(first + 1, second - first - 1);
  const auto password = token.substr(second + 1);
  if (user.empty()) return fail(ErrorCode::kMalformed, "the client sends no user name");
  if (password.empty()) return fail(ErrorCode::kMalformed, "the client sends no password");
  if (!acts_as.empty() && acts_as != user)
    return fail(ErrorCode::kMalformed, "the client wants to act as another user");
  return PlainToken{std::string(user), std::string(password)};
}

}  // namespace millrace::broker
