#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"

/// Reads a key set or a token from an identity provider, or from a file in its place.
namespace millrace::oauth {

/// The largest document that is read.
inline constexpr std::size_t kDocumentBytesMax = 1 << 20;

enum class UrlScheme { kHttps, kHttp, kFile };

/// Errors: kInvalidConfig for any other scheme, and for a malformed URL.
Result<UrlScheme> scheme_of(const std::string& url);

struct UrlRequest {
  /// Makes the request a POST, with HTTP basic authentication. Secret.
  struct Form {
    std::string user;
    std::string password;
    std::string body;
  };

  std::string url;
  std::string ca_file{};  // empty: the system's CAs
  Duration timeout = std::chrono::seconds(5);
  std::optional<Form> form{};
  /// Polled at least once a second, if it is set.
  std::function<bool()> is_cancelled = nullptr;
};

struct UrlResponse {
  long status = 0;  // of HTTP; 200 for a file
  std::string body;
};

/// Blocks until the whole response is there. Follows no redirects. Errors: kIo with the cause,
/// without the URL, and those of scheme_of().
Result<UrlResponse> fetch_url(const UrlRequest& request);

/// Encodes a value for the body of a form.
std::string form_encoded(std::string_view text);

}  // namespace millrace::oauth
