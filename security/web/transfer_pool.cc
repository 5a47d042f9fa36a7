#include "security/web/transfer_pool.h"

#include <algorithm>
#include <climits>

#include "security/web/transfer.h"

namespace millrace::web {

TransferPool::TransferPool(std::size_t idle_connections_max) {
  initialize_curl();
  multi_handle_ = curl_multi_init();
  CHECK(multi_handle_ != nullptr);
  curl_multi_setopt(multi_handle_, CURLMOPT_MAXCONNECTS, static_cast<long>(idle_connections_max));
}

TransferPool::~TransferPool() {
  for (const auto& [handle, running] : running_) curl_multi_remove_handle(multi_handle_, handle);
  running_.clear();
  curl_multi_cleanup(multi_handle_);
}

void TransferPool::start(std::uint64_t id, UrlRequest request) {
  auto transfer = std::make_unique<Transfer>(std::move(request));
  CURL* const handle = transfer->handle();
  // With HTTP/2, a stalled request would be retried on the same connection.
  curl_easy_setopt(handle, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  // With a directory of CAs beside the file, libcurl parses the file for every connection.
  curl_easy_setopt(handle, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  // libcurl would otherwise block all transfers until an abandoned DNS lookup ends.
  curl_easy_setopt(handle, CURLOPT_QUICK_EXIT, 1L);
  CHECK(curl_multi_add_handle(multi_handle_, handle) == CURLM_OK);
  running_[handle] = {id, std::move(transfer)};
}

std::vector<TransferPool::Finished> TransferPool::poll(Duration timeout) {
  const auto timeout_ms = std::clamp<std::int64_t>(
      std::chrono::ceil<std::chrono::milliseconds>(timeout).count(), 0, INT_MAX);
  CHECK(curl_multi_poll(multi_handle_, nullptr, 0, static_cast<int>(timeout_ms), nullptr) ==
        CURLM_OK);
  int remaining = 0;
  CHECK(curl_multi_perform(multi_handle_, &remaining) == CURLM_OK);
  std::vector<Finished> finished;
  while (const CURLMsg* const message = curl_multi_info_read(multi_handle_, &remaining)) {
    if (message->msg != CURLMSG_DONE) continue;
    const auto entry = running_.extract(message->easy_handle);
    finished.push_back({entry.mapped().id, entry.mapped().transfer->finish(message->data.result)});
    curl_multi_remove_handle(multi_handle_, entry.key());
  }
  return finished;
}

void TransferPool::wake() {
  curl_multi_wakeup(multi_handle_);
}

}  // namespace millrace::web
