#include "node/quota/client_quotas.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using namespace std::chrono_literals;
using controller::EntityPart;

constexpr QuotaKey kBytesIn = QuotaKey::kProducerByteRate;
const MonotonicTime kStart(1h);
const EntityPart kDefault = EntityPart::of(std::nullopt);

void set_quota(ClientQuotas& quotas, controller::QuotaEntity entity, double rate = 1'000) {
  quotas.set_quotas(std::make_shared<const controller::Quotas>(
      controller::Quotas{{{std::move(entity), kBytesIn}, rate}}));
}

TEST_CASE("client quotas: clients share a bucket as far as the quota does not tell them apart") {
  ClientQuotas quotas;
  const auto bucket = [&](const char* user, const char* client_id) {
    return quotas.open_account(user, client_id, kStart).buckets[kBytesIn];
  };
  REQUIRE(bucket("ann", "a") == nullptr);
  set_quota(quotas, {kDefault});
  REQUIRE(bucket("ann", "a") == bucket("ann", "b"));
  REQUIRE(bucket("ann", "a") != bucket("bob", "a"));
  set_quota(quotas, {.client_id = kDefault});
  REQUIRE(bucket("ann", "a") == bucket("bob", "a"));
  REQUIRE(bucket("ann", "a") != bucket("ann", "b"));
  set_quota(quotas, {kDefault, kDefault});
  REQUIRE(bucket("ann", "a") != bucket("bob", "a"));
  REQUIRE(bucket("ann", "a") != bucket("ann", "b"));
}

TEST_CASE("client quotas: the refund of an enormous reservation gives no credit") {
  SharedBucket bucket(TokenBucket(1, 10s));
  REQUIRE(bucket.reserve(8, true, kStart) == 8);
  const double refund = bucket.reserve(1e9, true, kStart).value();
  REQUIRE_FALSE(bucket.reserve(1, true, kStart));
  bucket.spend(-refund, kStart);
  REQUIRE(bucket.state().available(kStart) == 2);
}

TEST_CASE("client quotas: a debt outlasts the connection, but not a change of the quota") {
  ClientQuotas quotas;
  const auto debt = [&](MonotonicTime now) {
    return quotas.open_account("ann", "a", now).buckets[kBytesIn]->state().debt(now);
  };
  set_quota(quotas, {kDefault});
  quotas.open_account("ann", "a", kStart).buckets[kBytesIn]->spend(61'000, kStart);
  for (int second = 0; second < 30; ++second) quotas.sweep(kStart + second * 1s);
  set_quota(quotas, {kDefault});
  REQUIRE(debt(kStart + 30s) == 30s);
  set_quota(quotas, {kDefault}, 2'000);
  REQUIRE(debt(kStart + 30s) == 0s);
  quotas.sweep(kStart + 40s);
  REQUIRE(quotas.client_count() == 0);
}

TEST_CASE(
    "client quotas: ever new client ids take bounded memory, and do not escape a user's quota") {
  ClientQuotas quotas;
  set_quota(quotas, {kDefault});
  const ClientAccount connected = quotas.open_account("bob", "stays", kStart);
  ClientAccount account;
  std::size_t most_clients = 0;
  for (std::size_t i = 0; i < 3 * kClientsWithoutConnectionMax; ++i) {
    account = quotas.open_account("ann", std::to_string(i), kStart);
    account.buckets[kBytesIn]->spend(1, kStart);
    most_clients = std::max(most_clients, quotas.client_count());
  }
  REQUIRE(most_clients <= kClientsWithoutConnectionMax + 2);
  REQUIRE(account.buckets[kBytesIn]->state().debt(kStart) == 29s);
  REQUIRE(quotas.open_account("bob", "stays", kStart).counters == connected.counters);
}

TEST_CASE(
    "client quotas: throttled clients are reported first, then the busiest, and no idle ones") {
  ClientQuotas quotas;
  set_quota(quotas, {EntityPart::of("slow")});
  quotas.open_account("small", "", kStart).counters->used[kBytesIn] = 400;
  quotas.open_account("large", "", kStart).counters->used[kBytesIn] = 8'000;
  const ClientAccount slow = quotas.open_account("slow", "", kStart);
  slow.counters->throttled_seconds[kBytesIn] = 1;
  const ClientAccount idle = quotas.open_account("idle", "", kStart);
  const auto top = quotas.top_clients(10, kStart + 4s);
  REQUIRE(top.size() == 3);
  REQUIRE(top[0].by_key[kBytesIn] == broker::QuotaUsage{0, 0.25, 1'000, "user=slow"});
  REQUIRE(top[1].by_key[kBytesIn] == broker::QuotaUsage{2'000});
  REQUIRE(quotas.top_clients(2, kStart + 4s).back().user == "large");
  quotas.sweep(kStart + 5s);
  quotas.sweep(kStart + 10s);
  REQUIRE(quotas.top_clients(10, kStart + 10s).empty());
}

}  // namespace
}  // namespace millrace::node
