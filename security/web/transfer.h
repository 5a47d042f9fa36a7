#pragma once

#include <curl/curl.h>

#include <array>
#include <memory>

#include "base/result.h"
#include "security/web/url_request.h"

namespace millrace::web {

/// Idempotent; any thread.
void initialize_curl();

/// One HTTP request as a handle of libcurl, with the buffers that the handle refers to. Used by one
/// thread.
class Transfer {
 public:
  /// Requires: no header has a line break.
  explicit Transfer(UrlRequest request);
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  [[nodiscard]] CURL* handle() const { return handle_.get(); }
  /// Takes libcurl's result. Errors: kIo.
  Result<UrlResponse> finish(CURLcode result);

 private:
  void set_connection_options();
  void set_body_options();
  void add_header(const std::string& line);

  static std::size_t on_response_bytes(char* bytes, std::size_t one, std::size_t count, void* self);
  static std::size_t on_body_wanted(char* into, std::size_t one, std::size_t count, void* self);
  static int on_rewind(void* self, curl_off_t position, int origin);
  static int on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t);

  const UrlRequest request_;
  UrlResponse response_;
  // The next byte of the request's body:
  std::size_t piece_index_ = 0;
  std::size_t piece_position_ = 0;
  std::array<char, CURL_ERROR_SIZE> cause_{};
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers_{nullptr,
                                                                       curl_slist_free_all};
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle_{nullptr, curl_easy_cleanup};
};

}  // namespace millrace::web
