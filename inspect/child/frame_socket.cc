#include "inspect/child/frame_socket.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

#include "inspect/child/protocol.h"

namespace millrace::inspect {

FrameSocket::~FrameSocket() {
  ::close(socket_);
}

Status FrameSocket::send(std::string_view bytes) {
  std::string frame;
  append_frame(bytes, frame);
  for (std::string_view rest = frame; !rest.empty();) {
    const ssize_t count = ::send(socket_, rest.data(), rest.size(), flags() | MSG_NOSIGNAL);
    if (count < 0) RETURN_IF_ERROR(wait_until_ready(POLLOUT));
    if (count > 0) rest.remove_prefix(static_cast<std::size_t>(count));
  }
  return {};
}

Result<std::string> FrameSocket::receive(std::size_t bytes_max) {
  ASSIGN_OR_RETURN(const std::string prefix, read(sizeof(std::uint32_t)));
  std::string_view view = prefix;
  const std::size_t size = take_number(view);
  if (size > bytes_max) return fail(ErrorCode::kLimitReached, "its response is too large");
  return read(size);
}

bool FrameSocket::is_closed_by_peer() const {
  pollfd request{socket_, POLLRDHUP, 0};
  return ::poll(&request, 1, 0) > 0;
}

Result<std::string> FrameSocket::read(std::size_t size) {
  std::string bytes;
  bytes.reserve(size);
  while (true) {
    const std::string_view piece = unread_.substr(0, size - bytes.size());
    bytes += piece;
    unread_.remove_prefix(piece.size());
    if (bytes.size() == size) return bytes;
    const ssize_t count = ::recv(socket_, buffer_.data(), buffer_.size(), flags());
    if (count == 0) return fail(ErrorCode::kIo, "it has ended");
    if (count < 0) RETURN_IF_ERROR(wait_until_ready(POLLIN));
    if (count > 0) unread_ = {buffer_.data(), static_cast<std::size_t>(count)};
  }
}

Status FrameSocket::wait_until_ready(short event) const {
  if (errno == EINTR) return {};
  if (errno != EAGAIN || !options_.timeout) return fail(ErrorCode::kIo, "it has ended");
  // Counting intervals leaves out the time for which this process was suspended.
  constexpr std::chrono::milliseconds kInterval{100};
  for (auto left = *options_.timeout; left.count() > 0; left -= kInterval) {
    pollfd request{socket_, event, 0};
    if (::poll(&request, 1, kInterval.count()) > 0) return {};
    if (options_.is_cancelled && options_.is_cancelled())
      return fail(ErrorCode::kShuttingDown, "it was cancelled");
  }
  return fail(ErrorCode::kTimedOut, "it did not respond in time");
}

int FrameSocket::flags() const {
  return options_.timeout ? MSG_DONTWAIT : 0;
}

}  // namespace millrace::inspect
