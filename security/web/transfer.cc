#include "security/web/transfer.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

#include "security/system_cas.h"

namespace millrace::web {
namespace {

constexpr long kStalledBytesPerSecond = 1 << 10;
/// A larger body waits for "100 Continue". Otherwise a server that refuses the request closes the
/// connection during the upload, and its error is lost.
constexpr std::size_t kBodySentAtOnceBytesMax = 64 << 10;
constexpr long kTransferBufferBytes = 64 << 10;

}  // namespace

void initialize_curl() {
  static const CURLcode kResult = curl_global_init(CURL_GLOBAL_DEFAULT);
  CHECK_MSG(kResult == CURLE_OK, "libcurl cannot start");
}

Transfer::Transfer(UrlRequest request) : request_(std::move(request)) {
  initialize_curl();
  handle_.reset(curl_easy_init());
  CHECK(handle_ != nullptr);
  set_connection_options();
  set_body_options();
  for (const auto& [name, value] : request_.headers) add_header(fmt::format("{}: {}", name, value));
  curl_easy_setopt(handle(), CURLOPT_HTTPHEADER, headers_.get());
  curl_easy_setopt(handle(), CURLOPT_USERAGENT, "millrace");
  curl_easy_setopt(handle(), CURLOPT_ERRORBUFFER, cause_.data());
  curl_easy_setopt(handle(), CURLOPT_BUFFERSIZE, kTransferBufferBytes);
  curl_easy_setopt(handle(), CURLOPT_WRITEFUNCTION, on_response_bytes);
  curl_easy_setopt(handle(), CURLOPT_WRITEDATA, this);
  curl_easy_setopt(handle(), CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(handle(), CURLOPT_XFERINFOFUNCTION, on_progress);
  curl_easy_setopt(handle(), CURLOPT_XFERINFODATA, this);
}

void Transfer::set_connection_options() {
  const long timeout_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(request_.timeout).count();
  curl_easy_setopt(handle(), CURLOPT_URL, request_.url.c_str());
  curl_easy_setopt(handle(), CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(handle(), CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(handle(), CURLOPT_TIMEOUT_MS, timeout_ms);
  if (const long seconds = request_.stall_timeout.count(); seconds > 0) {
    curl_easy_setopt(handle(), CURLOPT_CONNECTTIMEOUT, seconds);
    curl_easy_setopt(handle(), CURLOPT_LOW_SPEED_TIME, seconds);
    curl_easy_setopt(handle(), CURLOPT_LOW_SPEED_LIMIT, kStalledBytesPerSecond);
  }
  if (request_.bypasses_proxy) curl_easy_setopt(handle(), CURLOPT_NOPROXY, "*");
  const std::string ca_file = request_.ca_file.empty() ? system_ca_file() : request_.ca_file;
  if (!ca_file.empty()) curl_easy_setopt(handle(), CURLOPT_CAINFO, ca_file.c_str());
  if (!request_.ca_file.empty())
    curl_easy_setopt(handle(), CURLOPT_CAPATH, static_cast<const char*>(nullptr));
}

void Transfer::set_body_options() {
  if (request_.form) {
    curl_easy_setopt(handle(), CURLOPT_USERNAME, request_.form->user.c_str());
    curl_easy_setopt(handle(), CURLOPT_PASSWORD, request_.form->password.c_str());
    curl_easy_setopt(handle(), CURLOPT_POSTFIELDS, request_.form->body.c_str());
    return;
  }
  curl_easy_setopt(handle(), CURLOPT_CUSTOMREQUEST, request_.method.c_str());
  if (request_.method != "PUT" && request_.method != "POST") return;
  curl_easy_setopt(handle(), CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(handle(), CURLOPT_INFILESIZE_LARGE,
                   static_cast<curl_off_t>(request_.body.size()));
  curl_easy_setopt(handle(), CURLOPT_READFUNCTION, on_body_wanted);
  curl_easy_setopt(handle(), CURLOPT_READDATA, this);
  curl_easy_setopt(handle(), CURLOPT_SEEKFUNCTION, on_rewind);
  curl_easy_setopt(handle(), CURLOPT_SEEKDATA, this);
  add_header(request_.body.size() > kBodySentAtOnceBytesMax ? "Expect: 100-continue" : "Expect:");
}

void Transfer::add_header(const std::string& line) {
  CHECK(line.find_first_of("\r\n") == std::string::npos);
  headers_.reset(curl_slist_append(headers_.release(), line.c_str()));
  CHECK(headers_ != nullptr);
}

Result<UrlResponse> Transfer::finish(CURLcode result) {
  if (result != CURLE_OK && !response_.is_too_large)
    return fail(ErrorCode::kIo, cause_[0] != '\0' ? cause_.data() : curl_easy_strerror(result));
  curl_easy_getinfo(handle(), CURLINFO_RESPONSE_CODE, &response_.status);
  const auto after = [this](curl_header* header) {
    return curl_easy_nextheader(handle(), CURLH_HEADER, -1, header);
  };
  for (curl_header* header = after(nullptr); header != nullptr; header = after(header))
    response_.headers[absl::AsciiStrToLower(header->name)] = header->value;
  return std::move(response_);
}

std::size_t Transfer::on_response_bytes(char* bytes, std::size_t /*one*/, std::size_t count,
                                        void* self) {
  auto& transfer = *static_cast<Transfer*>(self);
  std::string& body = transfer.response_.body;
  curl_off_t announced = -1;
  curl_easy_getinfo(transfer.handle(), CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &announced);
  const std::size_t size =
      std::max(body.size() + count, announced > 0 ? static_cast<std::size_t>(announced) : 0);
  transfer.response_.is_too_large = size > transfer.request_.response_bytes_max;
  if (transfer.response_.is_too_large) return 0;
  if (body.empty()) body.reserve(size);
  body.append(bytes, count);
  return count;
}

std::size_t Transfer::on_body_wanted(char* into, std::size_t /*one*/, std::size_t count,
                                     void* self) {
  auto& transfer = *static_cast<Transfer*>(self);
  const auto& pieces = transfer.request_.body.pieces();
  std::size_t copied = 0;
  while (copied < count && transfer.piece_index_ < pieces.size()) {
    const std::string_view piece = as_text(pieces[transfer.piece_index_].view());
    const std::size_t size = piece.copy(into + copied, count - copied, transfer.piece_position_);
    copied += size;
    transfer.piece_position_ += size;
    if (transfer.piece_position_ < piece.size()) break;
    ++transfer.piece_index_;
    transfer.piece_position_ = 0;
  }
  return copied;
}

/// libcurl sends a request again if the server had closed the reused connection.
int Transfer::on_rewind(void* self, curl_off_t position, int origin) {
  if (position != 0 || origin != SEEK_SET) return CURL_SEEKFUNC_CANTSEEK;
  auto& transfer = *static_cast<Transfer*>(self);
  transfer.piece_index_ = transfer.piece_position_ = 0;
  return CURL_SEEKFUNC_OK;
}

int Transfer::on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& is_cancelled = static_cast<const Transfer*>(self)->request_.is_cancelled;
  return is_cancelled && is_cancelled() ? 1 : 0;
}

}  // namespace millrace::web
