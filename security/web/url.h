#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace millrace::web {

enum class UrlScheme { kHttps, kHttp, kFile };

struct ParsedUrl {
  UrlScheme scheme;
  std::string host;  // an IPv6 address is in brackets
  std::string port;  // empty if it is the scheme's default
  std::string path;  // decoded
};

/// Errors of both: kInvalidConfig for any other scheme, and for a malformed URL.
Result<ParsedUrl> parse_url(const std::string& url);
Result<UrlScheme> scheme_of(const std::string& url);

/// Percent-encodes all but the unreserved characters of RFC 3986.
std::string form_encoded(std::string_view text);
/// Also reads a plus as a space.
std::string form_decoded(std::string text);
/// Returns `a=1&b=2`, in the order of the names and with form_encoded() values.
std::string query_string(const std::map<std::string, std::string>& parameters);

}  // namespace millrace::web
