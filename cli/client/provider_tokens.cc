#include "cli/client/provider_tokens.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "security/web/fetch_url.h"
#include "security/web/json_text.h"

namespace millrace::cli {
namespace {

constexpr const char* kTokenUrlProperty = "sasl.oauthbearer.token.endpoint.url";
/// A node refuses a longer token.
constexpr std::size_t kTokenFileBytesMax = 60 << 10;

/// Whether the text has only the characters that RFC 6750 allows in a token.
bool is_bearer_token(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           std::string_view("-._~+/=").find(c) != std::string_view::npos;
  });
}

/// Returns nothing for an invalid value.
std::optional<bool> encodes_credentials(const TokenOptions& options) {
  const auto text = absl::StripAsciiWhitespace(options.encodes_credentials);
  bool encodes = false;
  return text.empty() || absl::SimpleAtob(text, &encodes) ? std::optional(encodes) : std::nullopt;
}

/// The expiry only says when to get the next token; the node decides whether this one is valid.
AccessToken with_expiry(std::string text) {
  constexpr double kSecondsMin = 2;
  constexpr double kSecondsMax = 3600;
  const std::vector<std::string> parts = absl::StrSplit(text, '.');
  std::string payload;
  const bool is_jwt = parts.size() == 3 && absl::WebSafeBase64Unescape(parts[1], &payload);
  const nlohmann::json claims = is_jwt ? web::parse_object(payload) : nullptr;
  const auto now = std::chrono::system_clock::now();
  double seconds = kSecondsMax;
  if (const auto expiry = claims.find("exp"); expiry != claims.end() && expiry->is_number())
    seconds = expiry->get<double>() - std::chrono::duration<double>(now.time_since_epoch()).count();
  const auto lifetime_ms = static_cast<long>(1000 * std::clamp(seconds, kSecondsMin, kSecondsMax));
  return {std::move(text), now + std::chrono::milliseconds(lifetime_ms)};
}

}  // namespace

Answer<void> ProviderTokens::check(const TokenOptions& options) {
  constexpr const char* kHint =
      "give the provider's token endpoint with sasl.oauthbearer.client.id and "
      "sasl.oauthbearer.client.secret, or file:///PATH of a file with the token";
  const auto missing = [&](const char* name) {
    return problem(
        usage_problem(name, fmt::format("{} is missing: OAUTHBEARER needs it", name), kHint));
  };
  if (options.url.empty()) return missing(kTokenUrlProperty);
  const auto scheme = web::scheme_of(options.url);
  if (!scheme) {
    return problem(usage_problem(kTokenUrlProperty,
                                 fmt::format("{}: {}", kTokenUrlProperty, scheme.error().message)));
  }
  if (*scheme == web::UrlScheme::kFile) return {};
  if (!encodes_credentials(options))
    return problem(usage_problem("-X", "sasl.oauthbearer.header.urlencode is not true or false"));
  if (options.client_id.empty()) return missing("sasl.oauthbearer.client.id");
  if (options.client_secret.empty()) return missing("sasl.oauthbearer.client.secret");
  return {};
}

Answer<AccessToken> ProviderTokens::token(const std::string& /*servers*/) {
  if (web::scheme_of(options_.url) == web::UrlScheme::kFile) return read_file();
  const std::lock_guard lock(mutex_);
  const auto now = std::chrono::system_clock::now();
  if (cached_ && now < renew_at_) return *cached_;
  CLI_LET(token, request_token());
  renew_at_ = now + (token.expires_at - now) / 2;
  return cached_.emplace(std::move(token));
}

Problem ProviderTokens::no_token(const std::string& cause, std::string hint) const {
  return {ExitCode::kFailed, "SASL_AUTHENTICATION_FAILED", options_.url,
          fmt::format("cannot get a token from {}: {}", options_.url, cause), std::move(hint)};
}

Answer<AccessToken> ProviderTokens::read_file() const {
  const auto file = web::fetch_url({options_.url});
  if (!file)
    return problem(no_token(file.error().message, std::string("check ") + kTokenUrlProperty));
  absl::string_view text = file->body;
  absl::ConsumePrefix(&text, "\xEF\xBB\xBF");
  std::string token(absl::StripAsciiWhitespace(text));
  if (token.size() > kTokenFileBytesMax) {
    return problem(no_token(fmt::format("the token has more than {} bytes", kTokenFileBytesMax),
                            "have the identity provider put fewer claims into it"));
  }
  if (is_bearer_token(token)) return with_expiry(std::move(token));
  return problem(
      no_token(token.empty() ? "the file is empty" : "the file has characters that no token has",
               "save the access token alone, on one line, as ASCII or UTF-8"));
}

Answer<AccessToken> ProviderTokens::request_token() const {
  std::string form = "grant_type=client_credentials";
  if (!options_.scope.empty()) form += "&scope=" + web::form_encoded(options_.scope);
  const auto encoded = [this](const std::string& text) {
    return encodes_credentials(options_).value_or(false) ? web::form_encoded(text) : text;
  };
  const auto response = web::fetch_url(
      {.url = options_.url,
       .ca_file = options_.ca_file,
       .timeout = std::chrono::seconds(10),
       .form = {{encoded(options_.client_id), encoded(options_.client_secret), std::move(form)}}});
  if (!response) {
    return problem(no_token(response.error().message,
                            "check the URL; https.ca.location names a private CA of the provider"));
  }
  const nlohmann::json body = web::parse_object(response->body);
  std::string token = web::string_member(body, "access_token");
  if (response->status == 200 && is_bearer_token(token)) return with_expiry(std::move(token));
  std::string cause =
      fmt::format("the response has HTTP status {} and no access token", response->status);
  for (const char* name : {"error", "error_description"}) {
    if (const std::string said = web::string_member(body, name); !said.empty())
      cause += ": " + web::printable(said);
  }
  return problem(no_token(cause,
                          "check the URL, the client id, the secret and the scope; a secret with + "
                          "or % may need sasl.oauthbearer.header.urlencode=true"));
}

}  // namespace millrace::cli
