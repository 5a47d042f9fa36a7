#include "node/console/lag_history.h"

#include "tests/support/catch.h"

namespace millrace::node {

namespace {

broker::GroupSummary group_with_lag(std::string id, std::int64_t records, std::size_t members = 1) {
  broker::GroupSummary group;
  group.id = std::move(id);
  group.member_count = members;
  group.lags.resize(2);
  for (auto& lag : group.lags) lag.records = lag.age_ms = records;
  return group;
}

TEST_CASE("the lag history keeps an hour, and its growth follows the last two minutes") {
  LagHistory history(1 << 30);
  TimestampMs now(0);
  const auto add = [&](const broker::GroupSummary& group) {
    history.add({&group, 1}, now = TimestampMs(now.value() + 15'000));
  };
  for (int i = 0; i < 300; ++i) {
    REQUIRE(lag_growth(history.points_of("g")) == (i < 3 ? std::nullopt : std::optional(0.0)));
    add(group_with_lag("g", 9'000));
  }
  for (std::int64_t i = 1; i <= 8; ++i) add(group_with_lag("g", 9'000 - 150 * i));
  REQUIRE(std::abs(lag_growth(history.points_of("g")).value_or(0) + 20) < 1e-6);
  const LagPoint last{now, 15'600, 7'800};
  broker::GroupSummary partial = group_with_lag("g", 1);
  partial.lags.back().is_known = false;
  add(partial);
  REQUIRE(history.points_of("g").size() == kLagPointsMax);
  REQUIRE(history.points_of("g").back() == last);
  partial.lags.pop_back();
  add(partial);
  REQUIRE(history.points_of("g").size() == 1);
}

TEST_CASE("the first commits of a new group do not look like a growing lag") {
  const std::vector<LagPoint> points{{TimestampMs(0), 3'000},
                                     {TimestampMs(15'000), 10'000},
                                     {TimestampMs(30'000), 8'500},
                                     {TimestampMs(45'000), 7'000}};
  REQUIRE(lag_growth(points) == -100);
}

TEST_CASE("the lag history is limited, and keeps room for groups with members") {
  LagHistory history(std::uint64_t{128} * 12'000);
  const std::vector groups{group_with_lag("a", 1, 0), group_with_lag("b", 1, 0),
                           group_with_lag("c", 1), group_with_lag("d", 1)};
  const auto kept = [&] {
    std::string ids;
    for (const auto& group : groups) ids += history.points_of(group.id).empty() ? "" : group.id;
    return ids;
  };
  history.add(groups, TimestampMs(1));
  REQUIRE(kept() == "ac");
  history.add(std::span(groups).subspan(1), TimestampMs(2));
  REQUIRE(kept() == "cd");
}

}  // namespace

}  // namespace millrace::node
