#include "controller/liveness/serving_times.h"

#include "controller/metadata/apply.h"
#include "tests/support/catch.h"

namespace millrace::controller {
namespace {

constexpr NodeId kOne{1};

ImagePtr after(const MetadataImage& before, const MetadataTransaction& records) {
  return apply_records(before, records).value();
}

BrokerRecord one() {
  BrokerRecord broker;
  broker.id = kOne;
  return broker;
}

}  // namespace

TEST_CASE("a broker is steady when it has served for ten seconds without a break") {
  const MonotonicTime start{std::chrono::seconds(50)};
  const auto serves = after(*MetadataImage::empty(), {one(), BrokerFenceRecord{kOne, false}});
  const auto steady_at = [&](ServingTimes times, MonotonicTime now) {
    return times.take_steady(now)->brokers.count(kOne) != 0;
  };
  ServingTimes times;
  times.run(*serves, start);
  REQUIRE(!steady_at(times, start + kSteadyAfter - Duration(1)));
  REQUIRE(steady_at(times, start + kSteadyAfter));

  auto fenced = times;
  fenced.run(*after(*serves, {BrokerFenceRecord{kOne, true}}), start + Duration(1));
  fenced.run(*serves, start + Duration(2));
  REQUIRE(!steady_at(fenced, start + kSteadyAfter));
  // A new broker epoch starts the time again, even if no check saw the broker fenced.
  auto again = times;
  again.run(*after(*serves, {one(), BrokerFenceRecord{kOne, false}}), start + Duration(1));
  REQUIRE(!steady_at(again, start + kSteadyAfter));
}

TEST_CASE("checks for steady brokers keep their interval") {
  ServingTimes times;
  const MonotonicTime start{std::chrono::seconds(50)};
  REQUIRE(times.take_steady(start).has_value());
  REQUIRE(!times.take_steady(start + kPreferredElectionInterval - Duration(1)).has_value());
  REQUIRE(times.take_steady(start + kPreferredElectionInterval).has_value());
}

}  // namespace millrace::controller
