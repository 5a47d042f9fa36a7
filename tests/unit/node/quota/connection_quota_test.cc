#include "node/quota/connection_quota.h"

#include <numeric>

#include "tests/support/catch.h"
#include "tests/unit/node/kafka_listener/connection_bench.h"

namespace millrace::node::connection_test {

using namespace std::chrono_literals;

namespace {

struct QuotaBench : Bench {
  QuotaBench(QuotaKey key, double value, std::uint64_t memory = 1 << 30)
      : Bench({.idle_timeout = 40s}, memory) {
    const controller::QuotaId id{{controller::EntityPart::of("ANONYMOUS")}, key};
    quotas->set_quotas(std::make_shared<const controller::Quotas>(controller::Quotas{{id, value}}));
  }

  /// Responds to every request while time passes. Returns the number of requests.
  int serve(Duration time, std::initializer_list<FakePeer*> peers) {
    int served = 0;
    for (const MonotonicTime end = clock.now() + time;; clock.elapsed += 10ms) {
      if (throttle_timer && *throttle_timer <= clock.now()) {
        throttle_timer.reset();
        set.end_throttles();
      }
      for (settle(peers); !handler.requests.empty(); settle(peers), ++served) answer("ok");
      if (clock.now() >= end) return served;
    }
  }
};

}  // namespace

TEST_CASE("quotas: the connections of a producer together get its rate") {
  QuotaBench bench(QuotaKey::kProducerByteRate, 10'000);
  FakePeer first;
  FakePeer second;
  bench.connect(1, first);
  bench.connect(2, second);
  for (int i = 0; i < 500; ++i) first.to_node += request(kProduce, 1'000);
  second.to_node = first.to_node;
  const int served = bench.serve(30s, {&first, &second});
  REQUIRE(served >= 310);
  REQUIRE(served <= 312);
  REQUIRE(first.to_node.size() > 300'000);  // the rest waits at the client
  REQUIRE(second.to_node.size() > 300'000);
  REQUIRE(bench.handler.quota->throttle_time(bench.clock.now()) > 0s);
}

TEST_CASE("quotas: a client below its quota is never throttled") {
  QuotaBench bench(QuotaKey::kProducerByteRate, 10'000);
  FakePeer peer;
  bench.connect(1, peer);
  for (int second = 0; second < 10; ++second) {
    peer.to_node = request(kProduce, 9'000);
    REQUIRE(bench.serve(1s, {&peer}) == 1);
  }
  REQUIRE(bench.quotas->throttled_seconds()[QuotaKey::kProducerByteRate] == 0);
}

TEST_CASE(
    "quotas: a new connection waits a limited time for the client's debt, unless memory is short") {
  const bool is_memory_short = GENERATE(false, true);
  QuotaBench bench(QuotaKey::kProducerByteRate, 1'000, is_memory_short ? 15'000 : 1 << 30);
  FakePeer first;
  FakePeer second;
  FakePeer reader;
  bench.connect(1, first);
  first.to_node = request(kProduce, 11'000);
  REQUIRE(bench.serve(0s, {&first}) == 1);
  bench.connect(2, reader);
  reader.to_node = request(kFetch);
  REQUIRE(bench.serve(0s, {&reader}) == 1);
  bench.connect(3, second);
  second.to_node = request(kProduce, 11'000);
  REQUIRE(bench.serve(kFirstRequestWaitMax - 1s, {&second}) == (is_memory_short ? 1 : 0));
  REQUIRE(bench.serve(1s, {&second}) == (is_memory_short ? 0 : 1));
}

TEST_CASE("quotas: consumers that share a quota take turns, with short delays") {
  constexpr double kRate = 1'000'000;
  const std::size_t count = GENERATE(1U, 48U, 400U);
  const std::size_t batch_bytes = GENERATE(1U, 100'000U);
  ClientQuotas quotas;
  const controller::QuotaId id{{controller::EntityPart::of("ann")}, QuotaKey::kConsumerByteRate};
  quotas.set_quotas(std::make_shared<const controller::Quotas>(controller::Quotas{{id, kRate}}));
  std::vector<ConnectionQuota> connections(count, ConnectionQuota(quotas));
  std::vector<double> shares(count);
  Duration longest{0};
  const std::string frame = request(kFetch).substr(4);
  for (MonotonicTime now(0s); now < MonotonicTime(1'000s); now += 250ms) {
    for (std::size_t i = 0; i < count; ++i) {
      ConnectionQuota& quota = connections[i];
      quota.end_throttle(now);
      if (!quota.admit(as_bytes(frame), "User:ann", true, now)) continue;
      if (const std::size_t allowed = quota.admit_fetch(now, 1h); allowed > 0) {
        const std::size_t bytes = std::max(allowed, batch_bytes);
        quota.charge_fetched_bytes(bytes, now);
        shares[i] += static_cast<double>(bytes * count) / (1'000 * kRate);
      }
      longest = std::max(longest, quota.throttle_time(now));
    }
  }
  REQUIRE(longest <= kFetchDelayMax);
  REQUIRE(std::ranges::min(shares) > 0.8);
  REQUIRE(std::accumulate(shares.begin(), shares.end(), 0.0) < 1.1 * static_cast<double>(count));
}

TEST_CASE("quotas: a throttled client is not idle, and continues when its quota is deleted") {
  QuotaBench bench(QuotaKey::kProducerByteRate, 1'000);
  FakePeer peer;
  bench.connect(1, peer);
  peer.to_node = request(kProduce, 101'000) + request(kFetch) + request(kFetch).substr(0, 6);
  REQUIRE(bench.serve(60s, {&peer}) == 1);
  bench.set.sweep();
  REQUIRE(bench.handler.closed.empty());
  bench.quotas->set_quotas(std::make_shared<const controller::Quotas>());
  bench.set.sweep();
  REQUIRE(bench.serve(0s, {&peer}) == 1);
}

TEST_CASE("quotas: a connection whose client has left is closed, unless its delay is short") {
  const bool is_delay_short = GENERATE(false, true);
  QuotaBench bench(QuotaKey::kProducerByteRate, 1'000);
  FakePeer peer;
  bench.connect(1, peer);
  peer.to_node = request(kProduce, is_delay_short ? 3'000 : 60'000) + request(kProduce);
  REQUIRE(bench.serve(0s, {&peer}) == 1);
  peer.finished = true;
  bench.set.sweep();
  REQUIRE(peer.node_closed == !is_delay_short);
  REQUIRE(bench.serve(3s, {&peer}) == (is_delay_short ? 1 : 0));
}

TEST_CASE("quotas: request time is charged with the next request, and delays at most a second") {
  ClientQuotas quotas;
  const controller::QuotaId id{{controller::EntityPart::of("ann")}, QuotaKey::kRequestPercentage};
  quotas.set_quotas(std::make_shared<const controller::Quotas>(controller::Quotas{{id, 10}}));
  ConnectionQuota quota(quotas);
  MonotonicTime now(1h);
  const std::string frame = request(kFetch).substr(4);
  for (const auto& [spent, delay] : {std::pair(150ms, 500ms), std::pair(5'000ms, 1'000ms)}) {
    quota.add_request_time(spent);
    REQUIRE(quota.admit(as_bytes(frame), "User:ann", true, now));
    REQUIRE(quota.throttle_time(now) == delay);
    REQUIRE_FALSE(quota.admit(as_bytes(frame), "User:ann", true, now));
    REQUIRE(quota.end_throttle(now += delay));
  }
}

}  // namespace millrace::node::connection_test
