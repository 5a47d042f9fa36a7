#include "node/console/history.h"

#include "node/console/history_exchange.h"
#include "tests/support/catch.h"
#include "tests/unit/node/manual_clock.h"

namespace millrace::node {
namespace {

constexpr std::int64_t kMidnightMs = 20'000 * std::int64_t{86'400'000};

HistoryPoint measured_at(std::int64_t seconds, double ack_p99_ms = 1) {
  return {.start = TimestampMs(kMidnightMs + 1'000 * seconds),
          .seconds = 5,
          .bytes_in = 100,
          .ack_p99_ms = ack_p99_ms};
}

TEST_CASE("history: measurements are summed by period, and the memory stays bounded") {
  NodeHistory history;
  history.add(measured_at(1, 7));
  history.add(measured_at(6, 3));
  history.add(measured_at(11));
  REQUIRE(history.points(0).size() == 2);
  REQUIRE(history.points(0).begin()->second ==
          HistoryPoint{
              .start = TimestampMs(kMidnightMs), .seconds = 10, .bytes_in = 200, .ack_p99_ms = 7});
  REQUIRE(history.points(1).begin()->second.bytes_in == 300);
  for (std::int64_t seconds = 16; seconds < 2 * std::int64_t{86'400}; seconds += 5)
    history.add(measured_at(seconds));
  REQUIRE(history.points(0).size() == 360);
  REQUIRE(history.points(1).size() == 288);
  history.add(measured_at(-1'000'000));  // the clock was set back
  REQUIRE(history.points(0).size() == 1);
}

TEST_CASE("history: a copy takes the longer measurement of a period, and no invalid points") {
  NodeHistory original;
  NodeHistory copy;
  original.add(measured_at(1));
  const HistoryExcerpt early = original.excerpt(NodeId(1), TimestampMs(0));
  original.add(measured_at(6));
  const TimestampMs now = measured_at(6).start;
  copy.merge(original.excerpt(NodeId(1), now), now);
  copy.merge(early, now);
  copy.merge({NodeId(1), {{{measured_at(3), measured_at(600), {.start = measured_at(-10).start}}}}},
             now);
  REQUIRE(copy.points(0) == original.points(0));
  REQUIRE(copy.points(1) == original.points(1));
  REQUIRE(original.excerpt(NodeId(1), measured_at(10).start).points[0].empty());
}

TEST_CASE("history exchange: a node gets its own past back, and then requests only new points") {
  ManualClock clock;
  clock.wall = measured_at(20).start;
  NodeHistory kept;
  kept.add(measured_at(11));
  ClusterHistory history;
  std::vector<std::pair<ReportRequest, ReportCollector::OnReport>> sent;
  HistoryExchange exchange(NodeId(1), clock, history,
                           [&](NodeId, const ReportRequest& request, auto done) {
                             sent.emplace_back(request, std::move(done));
                           });
  for (int i = 0; i < 2; ++i) exchange.refresh({NodeId(1), NodeId(2)});
  REQUIRE(sent.size() == 1);
  REQUIRE(sent[0].first.since == TimestampMs(0));
  NodeReport report;
  for (const int node : {1, 2, 3})
    report.histories.push_back(kept.excerpt(NodeId(node), TimestampMs(0)));
  std::move(sent[0].second)(std::make_shared<const NodeReport>(report));
  REQUIRE(history.size() == 3);
  REQUIRE(history.at(NodeId(1)).points(0) == kept.points(0));
  exchange.refresh({NodeId(1), NodeId(2)});
  REQUIRE(sent.at(1).first.since == measured_at(10).start);
  clock.wall = measured_at(90'000).start;
  exchange.refresh({});
  REQUIRE(history.empty());
}

}  // namespace
}  // namespace millrace::node
