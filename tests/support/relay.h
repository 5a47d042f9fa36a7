#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <thread>

namespace millrace::sim {

/// Forwards TCP connections from one port of 127.0.0.1 to another, like a network between zones: it
/// can delay the bytes, withhold one direction, or freeze. Aborts if it cannot listen.
///
/// All methods may be called on any thread.
class Relay {
 public:
  enum class Direction : std::uint8_t { kToServer, kToClient };
  struct Options {
    std::uint16_t server_port = 0;
    std::uint16_t port = 0;  // 0: the system chooses
    /// Half of this time is added in each direction.
    std::chrono::microseconds round_trip{0};
  };

  explicit Relay(Options options);
  ~Relay();
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  [[nodiscard]] std::uint16_t port() const { return port_; }
  /// From now on, no byte and no end of a connection is forwarded in this direction.
  void withhold(Direction direction) { is_withheld_[static_cast<std::size_t>(direction)] = true; }
  /// Withholds both directions, like a machine that has vanished.
  void freeze() {
    withhold(Direction::kToServer);
    withhold(Direction::kToClient);
  }
  /// Frees the port for another listener. Established connections continue.
  void stop_listening();

 private:
  void run();

  const Options options_;
  const int listener_;
  const std::uint16_t port_;
  std::array<std::atomic<bool>, 2> is_withheld_{};  // indexed by Direction
  std::atomic<bool> is_listening_ = true;
  std::atomic<bool> is_stopping_ = false;
  std::thread thread_;
};

}  // namespace millrace::sim
