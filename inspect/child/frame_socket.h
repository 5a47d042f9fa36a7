#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace millrace::inspect {

/// Sends and receives the frames of protocol.h, and owns the socket. Calls block. Errors: kIo if
/// the peer has closed it, kTimedOut, kShuttingDown if cancelled, kLimitReached.
class FrameSocket {
 public:
  struct Options {
    /// The longest wait for the peer. Without it, the socket waits for ever and is not cancelled.
    std::optional<std::chrono::milliseconds> timeout{};
    std::function<bool()> is_cancelled = nullptr;
  };

  FrameSocket(int socket, Options options) : socket_(socket), options_(std::move(options)) {}
  ~FrameSocket();
  FrameSocket(const FrameSocket&) = delete;
  FrameSocket& operator=(const FrameSocket&) = delete;

  Status send(std::string_view bytes);
  Result<std::string> receive(std::size_t bytes_max);
  [[nodiscard]] bool is_closed_by_peer() const;

 private:
  Result<std::string> read(std::size_t size);
  /// Handles the errno of a failed call. It succeeds when the call should be repeated.
  Status wait_until_ready(short event) const;
  [[nodiscard]] int flags() const;

  int socket_;
  Options options_;
  std::string buffer_ = std::string(std::size_t{64} << 10, '\0');
  std::string_view unread_;  // of buffer_
};

}  // namespace millrace::inspect
