#include "security/aws/credentials.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <absl/time/time.h>
#include <fmt/format.h>

#include <algorithm>

#include "security/web/url.h"

namespace millrace::aws {

namespace {

/// Matches the beginning alone: librdkafka truncates a broker's message, and may have sent an
/// earlier token.
std::string without_token(std::string message, const std::string& token) {
  if (token.empty()) return message;
  constexpr std::size_t kPrefixBytes = 16;
  constexpr std::string_view kMask = "...";
  const std::string prefix = token.substr(0, kPrefixBytes);
  const auto is_of_token = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_' || c == '.';
  };
  for (auto at = message.find(prefix); at != std::string::npos;
       at = message.find(prefix, at + kMask.size())) {
    std::size_t end = at + prefix.size();
    while (end < message.size() && is_of_token(message[end])) ++end;
    message.replace(at, end - at, kMask);
  }
  return message;
}

}  // namespace

Result<TimestampMs> expiration_in(const ResponseField& field) {
  absl::Time expiry;
  if (!absl::ParseTime(absl::RFC3339_full, field("Expiration"), &expiry, nullptr) ||
      expiry < absl::UnixEpoch())
    return fail(ErrorCode::kMalformed, "the response's Expiration is not a time");
  return TimestampMs(absl::ToUnixMillis(expiry));
}

Result<Credentials> temporary_credentials(const ResponseField& field, const char* token_field) {
  for (const char* name : {"AccessKeyId", "SecretAccessKey", token_field, "Expiration"}) {
    if (field(name).empty())
      return fail(ErrorCode::kMalformed, fmt::format("the response lacks {}", name));
  }
  ASSIGN_OR_RETURN(const TimestampMs expiry, expiration_in(field));
  return checked_for_headers(
      {field("AccessKeyId"), field("SecretAccessKey"), field(token_field), expiry});
}

Result<Credentials> checked_for_headers(Credentials credentials) {
  if (std::ranges::all_of(credentials.access_key_id + credentials.session_token,
                          absl::ascii_isgraph))
    return credentials;
  return fail(ErrorCode::kMalformed,
              "the key id or the session token has a space or an unprintable character");
}

std::string without_secrets(const std::string& message, const Credentials& credentials,
                            const std::string& token) {
  return absl::StrReplaceAll(
      without_token(message, token),
      {{credentials.session_token, "..."}, {web::form_encoded(credentials.session_token), "..."}});
}

}  // namespace millrace::aws
