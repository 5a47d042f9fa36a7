#include "node/kafka_listener/handshake_limiter.h"

#include <deque>

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

struct HandClock final : Clock {
  [[nodiscard]] MonotonicTime now() const override { return at; }
  [[nodiscard]] TimestampMs wall_now() const override { return {}; }
  MonotonicTime at{};
};

struct Client final : HandshakeLimiter::Stream {
  explicit Client(HandshakeLimiter& all) : all(all), place(all.enter(*this)) {}
  void on_timeout() override { leave(); }
  void begin() { all.begin(place); }
  void leave() {
    all.leave(place);
    is_gone = true;
  }

  HandshakeLimiter& all;
  HandshakeLimiter::Place place;
  bool is_gone = false;
};

}  // namespace

TEST_CASE("ten thousand half-finished handshakes cost no more than their number allows") {
  HandClock clock;
  HandshakeLimiter all(clock);
  std::deque<Client> clients;
  for (int i = 0; i < 10'000; ++i) clients.emplace_back(all).begin();
  REQUIRE(all.count() == HandshakeLimiter::kConcurrentMax);
  // The oldest handshakes were closed to make room.
  for (std::size_t i = 0; i < clients.size(); ++i)
    REQUIRE(clients[i].is_gone == (i < clients.size() - HandshakeLimiter::kConcurrentMax));
  clock.at += HandshakeLimiter::kTimeout;
  all.sweep();
  REQUIRE(all.count() == 0);
}

TEST_CASE("a client that is silent, or alone, has the whole time") {
  HandClock clock;
  HandshakeLimiter all(clock);
  Client silent(all);
  Client slow(all);
  slow.begin();
  clock.at += HandshakeLimiter::kTimeout - std::chrono::milliseconds(1);
  all.sweep();
  REQUIRE_FALSE((silent.is_gone || slow.is_gone));
  clock.at += std::chrono::milliseconds(1);
  all.sweep();
  REQUIRE((silent.is_gone && slow.is_gone));
}

}  // namespace millrace::node
