#pragma once

#include <map>
#include <memory>
#include <vector>

#include "base/result.h"
#include "security/web/url_request.h"

namespace millrace::web {

class Transfer;

/// Runs HTTP requests side by side, each on a connection of its own, and keeps the connections for
/// later requests. Used by one thread, except wake(). Its destruction abandons the requests in
/// flight.
class TransferPool {
 public:
  struct Finished {
    std::uint64_t id = 0;
    Result<UrlResponse> response;  // kIo if the network has failed
  };

  explicit TransferPool(std::size_t idle_connections_max);
  ~TransferPool();
  TransferPool(const TransferPool&) = delete;
  TransferPool& operator=(const TransferPool&) = delete;

  void start(std::uint64_t id, UrlRequest request);
  /// Waits until a socket is ready, wake() is called or `timeout` has passed, and then advances all
  /// requests.
  std::vector<Finished> poll(Duration timeout);
  /// Ends the wait of the current or the next poll(). Any thread.
  void wake();

 private:
  struct Running {
    std::uint64_t id = 0;
    std::unique_ptr<Transfer> transfer;
  };

  // libcurl's handles are void pointers.
  void* multi_handle_ = nullptr;
  std::map<void*, Running> running_;
};

}  // namespace millrace::web
