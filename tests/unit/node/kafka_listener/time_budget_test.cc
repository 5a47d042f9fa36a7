#include "node/kafka_listener/time_budget.h"

#include "tests/support/catch.h"
#include "tests/unit/node/kafka_listener/connection_bench.h"

namespace millrace::node::connection_test {
namespace {

constexpr std::int16_t kMetadataKey = 3;

TEST_CASE("time budget: work gets its part of the time, and a long step costs a bounded pause") {
  constexpr Duration kStep = std::chrono::microseconds(100);
  const int parts = GENERATE(2, 5);
  TimeBudget budget(parts);
  MonotonicTime now;
  int steps = 0;
  for (int i = 0; i < 10'000; ++i, now += kStep) {
    if (!budget.has_time(now)) continue;
    budget.charge(now, now + kStep);
    ++steps;
  }
  REQUIRE((steps >= 10'000 / parts && steps <= 10'000 / parts + 20));
  budget.charge(now, now + std::chrono::seconds(1));
  now += std::chrono::seconds(1);
  REQUIRE_FALSE(budget.has_time(now + (parts - 1) * TimeBudget::kDebtMax));
  REQUIRE(budget.has_time(now + (parts - 1) * TimeBudget::kDebtMax + kStep));
}

TEST_CASE(
    "time budget: Metadata requests take turns, and delay neither records nor a rare lookup") {
  std::array<FakePeer, 4> peers;
  auto& [first, second, producer, rare] = peers;
  Bench bench;
  for (std::uint64_t id = 0; id < peers.size(); ++id) bench.connect(id, peers[id]);
  std::vector<std::uint64_t> served;
  const auto serve = [&] {
    do {
      while (!bench.handler.requests.empty()) {
        served.push_back(bench.handler.requests.front().first.connection.value());
        bench.answer("ok");
      }
      bench.settle({&first, &second, &producer, &rare});
    } while (!bench.handler.requests.empty());
    return std::exchange(served, {});
  };
  const auto resume = [&] {
    bench.clock.elapsed += (ConnectionSet::kLookupTimeParts - 1) * TimeBudget::kSlice;
    bench.set.resume_paused();
    return serve();
  };
  using Served = std::vector<std::uint64_t>;
  rare.to_node = request(kMetadataKey);
  REQUIRE(serve() == Served{3});
  bench.clock.elapsed += std::chrono::seconds(1);

  bench.handler.on_each = [&] { bench.clock.elapsed += TimeBudget::kSlice; };
  first.to_node = second.to_node = request(kMetadataKey) + request(kMetadataKey);
  REQUIRE(serve() == Served{0});
  REQUIRE(resume() == Served{1});
  rare.to_node = request(kMetadataKey);
  producer.to_node = request(kProduce);
  REQUIRE(serve() == Served{2});
  REQUIRE(resume() == Served{3});
  REQUIRE(resume() == Served{0});
  REQUIRE(resume() == Served{1});
}

}  // namespace
}  // namespace millrace::node::connection_test
