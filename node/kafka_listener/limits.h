#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/clock.h"

namespace millrace::node {

/// What one connection may hold and how long it may take.
struct ConnectionLimits {
  /// socket.request.max.bytes
  std::size_t request_bytes_max = 100 << 20;
  /// The setting from which that limit follows.
  const char* request_limit_name = "socket.request.max.bytes";
  /// Before authentication, on listeners that have it.
  std::size_t unauthenticated_request_bytes_max = 64 << 10;
  /// Requests handed over and not answered. More wait in the kernel's buffers. So many batches of
  /// 16 KiB reach the next limit.
  std::size_t in_flight_requests_max = 512;
  /// Request bytes in flight, and reply bytes unwritten, above which no further request is handed
  /// over. One request is always let through.
  std::uint64_t in_flight_bytes_max = 8 << 20;

  /// From the first byte of a connection to a login, on listeners that have it.
  Duration login_timeout = std::chrono::seconds(30);
  /// How long a connection that the node ends waits for the client to close it: closed at once,
  /// with something from the client still on its way, it would take the last reply with it.
  Duration farewell_timeout = std::chrono::seconds(1);

  /// connections.max.idle.ms
  Duration idle_timeout = std::chrono::minutes(10);
  /// A connection inside a request, or with replies to write, must move `progress_bytes_min` in
  /// each such span of time, or finish.
  Duration progress_timeout = std::chrono::seconds(30);
  std::uint64_t progress_bytes_min = 64 << 10;
  /// While the memory for requests is used up, a sender that pauses for this long loses its
  /// reservation.
  Duration reservation_timeout = std::chrono::milliseconds(250);
  /// While no client gets memory at all, a connection that holds some and pauses for this long is
  /// closed.
  Duration starvation_timeout = std::chrono::seconds(5);
};

/// What connections.max.idle.ms says; negative, or longer than a clock runs: never.
constexpr Duration idle_timeout_of(std::int64_t setting_ms) {
  constexpr auto kLongest =
      std::chrono::duration_cast<std::chrono::milliseconds>(Duration::max()).count();
  const bool is_never = setting_ms < 0 || setting_ms > kLongest;
  return is_never ? Duration::max() : std::chrono::milliseconds(setting_ms);
}

}  // namespace millrace::node
