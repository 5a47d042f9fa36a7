#include "security/oauth/fetch_url.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <memory>
#include <system_error>

namespace millrace::oauth {
namespace {

struct ParsedUrl {
  UrlScheme scheme;
  std::string path;  // decoded
};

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
    if (scheme == "https") return ParsedUrl{UrlScheme::kHttps, ""};
    if (scheme == "http") return ParsedUrl{UrlScheme::kHttp, ""};
    if (scheme == "file") return ParsedUrl{UrlScheme::kFile, part(CURLUPART_PATH, CURLU_URLDECODE)};
  }
  return fail(ErrorCode::kInvalidConfig,
              "it takes a URL of the form https://HOST/PATH, http://HOST/PATH or file:///PATH");
}

tl::unexpected<Error> document_too_large() {
  return fail(ErrorCode::kIo, fmt::format("it has more than {} bytes", kDocumentBytesMax));
}

Result<UrlResponse> read_document(const std::string& path) {
  // Opening a pipe could block for ever.
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error))
    return fail(ErrorCode::kIo, error ? error.message() : "it is not a regular file");
  std::ifstream file(path, std::ios::binary);
  std::string text(kDocumentBytesMax + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.is_open() || file.bad())
    return fail(ErrorCode::kIo, std::generic_category().message(errno));
  text.resize(static_cast<std::size_t>(file.gcount()));
  if (text.size() > kDocumentBytesMax) return document_too_large();
  return UrlResponse{200, std::move(text)};
}

std::size_t append_to_body(char* bytes, std::size_t /*one*/, std::size_t count, void* opaque) {
  auto& body = *static_cast<std::string*>(opaque);
  if (body.size() + count > kDocumentBytesMax) return 0;
  body.append(bytes, count);
  return count;
}

int poll_cancellation(void* opaque, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& is_cancelled = static_cast<const UrlRequest*>(opaque)->is_cancelled;
  return is_cancelled && is_cancelled() ? 1 : 0;
}

void set_request_options(CURL* curl, const UrlRequest& request) {
  const long timeout_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(request.timeout).count();
  curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, timeout_ms);
  curl_easy_setopt(curl, CURLOPT_USERAGENT, "millrace");
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, poll_cancellation);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &request);
  if (!request.ca_file.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, request.ca_file.c_str());
    curl_easy_setopt(curl, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  if (!request.form) return;
  curl_easy_setopt(curl, CURLOPT_USERNAME, request.form->user.c_str());
  curl_easy_setopt(curl, CURLOPT_PASSWORD, request.form->password.c_str());
  curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.form->body.c_str());
}

}  // namespace

Result<UrlScheme> scheme_of(const std::string& url) {
  ASSIGN_OR_RETURN(const ParsedUrl parsed, parse_url(url));
  return parsed.scheme;
}

Result<UrlResponse> fetch_url(const UrlRequest& request) {
  ASSIGN_OR_RETURN(const ParsedUrl url, parse_url(request.url));
  if (url.scheme == UrlScheme::kFile) return read_document(url.path);
  std::array<char, CURL_ERROR_SIZE> cause{};
  UrlResponse response;
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl(
      [] {
        static const CURLcode kInitialized = curl_global_init(CURL_GLOBAL_DEFAULT);
        return kInitialized == CURLE_OK ? curl_easy_init() : nullptr;
      }(),
      curl_easy_cleanup);
  if (!curl) return fail(ErrorCode::kIo, "libcurl cannot start");
  set_request_options(curl.get(), request);
  curl_easy_setopt(curl.get(), CURLOPT_ERRORBUFFER, cause.data());
  curl_easy_setopt(curl.get(), CURLOPT_WRITEFUNCTION, append_to_body);
  curl_easy_setopt(curl.get(), CURLOPT_WRITEDATA, &response.body);
  const CURLcode result = curl_easy_perform(curl.get());
  if (result == CURLE_WRITE_ERROR) return document_too_large();
  if (result != CURLE_OK)
    return fail(ErrorCode::kIo, cause[0] != '\0' ? cause.data() : curl_easy_strerror(result));
  curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &response.status);
  return response;
}

std::string form_encoded(std::string_view text) {
  const std::unique_ptr<char, decltype(&curl_free)> encoded(
      curl_easy_escape(nullptr, std::string(text).c_str(), static_cast<int>(text.size())),
      curl_free);
  return encoded ? encoded.get() : "";
}

}  // namespace millrace::oauth
