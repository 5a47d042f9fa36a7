#include "node/kafka_listener/handshake_limiter.h"

#include <algorithm>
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
  bool on_admitted() override {
    is_admitted = true;
    return true;
  }
  void begin() { is_admitted = all.try_begin(place); }
  void leave() {
    all.leave(place);
    is_gone = true;
  }

  HandshakeLimiter& all;
  HandshakeLimiter::Place place;
  bool is_admitted = false;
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

TEST_CASE("handshakes wait for time, the newest first, and the rest time out a few at a time") {
  HandClock clock;
  int wake_ups = 0;
  HandshakeLimiter all(clock, {[&] { ++wake_ups; }, [] { return true; }});
  all.timed([&] { return clock.at += TimeBudget::kSlice; });
  struct CostlyClient final : HandshakeLimiter::Stream {
    CostlyClient(HandshakeLimiter& all, HandClock& clock)
        : all(all), clock(clock), place(all.enter(*this)) {}
    void on_timeout() override { all.leave(place); }
    bool on_admitted() override {
      all.timed([&] { return clock.at += TimeBudget::kSlice; });
      all.leave(place);
      return is_admitted = true;
    }
    HandshakeLimiter& all;
    HandClock& clock;
    HandshakeLimiter::Place place;
    bool is_admitted = false;
  };
  std::deque<CostlyClient> clients;
  for (int i = 0; i < 100; ++i)
    REQUIRE_FALSE(all.try_begin(clients.emplace_back(all, clock).place));
  REQUIRE(wake_ups == 1);
  for (std::size_t turn = 1; turn <= 3; ++turn) {
    clock.at += TimeBudget::kSlice;
    all.resume();
    REQUIRE(all.count() == 100 - turn);
    REQUIRE(clients[100 - turn].is_admitted);
  }
  clock.at += HandshakeLimiter::kTimeout;
  all.resume();
  REQUIRE(all.count() == 97 - HandshakeLimiter::kEndedPerResumeMax);
  while (all.has_queued()) all.resume();
  REQUIRE(std::ranges::count(clients, true, &CostlyClient::is_admitted) == 3);
}

TEST_CASE("handshakes wait while the shard admits none") {
  HandClock clock;
  int admissions = 0;
  HandshakeLimiter all(clock, {[] {}, [&] { return admissions-- > 0; }});
  std::deque<Client> clients;
  for (int i = 0; i < 5; ++i) clients.emplace_back(all).begin();
  REQUIRE(std::ranges::count(clients, true, &Client::is_admitted) == 0);
  admissions = 2;
  all.resume();
  REQUIRE(std::ranges::count(clients, true, &Client::is_admitted) == 2);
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
