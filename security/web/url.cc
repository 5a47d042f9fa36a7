#include "security/web/url.h"

#include <absl/strings/str_cat.h>
#include <curl/curl.h>

#include <algorithm>
#include <memory>

namespace millrace::web {

Result<ParsedUrl> parse_url(const std::string& url) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), curl_url_cleanup);
  const auto part = [&](CURLUPart which, unsigned flags) {
    char* text = nullptr;
    std::string copy = curl_url_get(parsed.get(), which, &text, flags) == CURLUE_OK ? text : "";
    curl_free(text);
    return copy;
  };
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_ALLOW_SPACE) == CURLUE_OK) {
    const std::string scheme = part(CURLUPART_SCHEME, 0);
    const auto with_scheme = [&](UrlScheme known) {
      return ParsedUrl{known, part(CURLUPART_HOST, 0), part(CURLUPART_PORT, CURLU_NO_DEFAULT_PORT),
                       part(CURLUPART_PATH, CURLU_URLDECODE)};
    };
    if (scheme == "https") return with_scheme(UrlScheme::kHttps);
    if (scheme == "http") return with_scheme(UrlScheme::kHttp);
    if (scheme == "file") return with_scheme(UrlScheme::kFile);
  }
  return fail(ErrorCode::kInvalidConfig,
              "it takes a URL of the form https://HOST/PATH, http://HOST/PATH or file:///PATH");
}

Result<UrlScheme> scheme_of(const std::string& url) {
  ASSIGN_OR_RETURN(const ParsedUrl parsed, parse_url(url));
  return parsed.scheme;
}

std::string form_encoded(std::string_view text) {
  const std::unique_ptr<char, decltype(&curl_free)> encoded(
      curl_easy_escape(nullptr, std::string(text).c_str(), static_cast<int>(text.size())),
      curl_free);
  return encoded ? encoded.get() : "";
}

std::string form_decoded(std::string text) {
  std::ranges::replace(text, '+', ' ');
  int size = 0;
  const std::unique_ptr<char, decltype(&curl_free)> decoded(
      curl_easy_unescape(nullptr, text.c_str(), static_cast<int>(text.size()), &size), curl_free);
  return decoded ? std::string(decoded.get(), static_cast<std::size_t>(size)) : "";
}

std::string query_string(const std::map<std::string, std::string>& parameters) {
  std::string query;
  for (const auto& [name, value] : parameters)
    absl::StrAppend(&query, query.empty() ? "" : "&", name, "=", form_encoded(value));
  return query;
}

}  // namespace millrace::web
