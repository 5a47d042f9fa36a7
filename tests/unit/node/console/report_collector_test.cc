#include "node/console/report_collector.h"

#include "tests/support/catch.h"
#include "tests/unit/node/manual_clock.h"

namespace millrace::node {
namespace {

struct CollectorFixture {
  void collect(const std::string& group = "") {
    result.reset();
    collector.collect({NodeId(1), NodeId(2)}, {.group = group}, std::chrono::seconds(1),
                      [this](const CollectedReports& reports) { result = reports; });
  }
  void respond(int node, Result<ReportPtr> report = std::make_shared<const NodeReport>()) {
    for (auto& done : std::exchange(requests[NodeId(node)], {})) std::move(done)(report);
  }
  void pass(Duration time) {
    clock.elapsed += time;
    for (Task& task : std::exchange(timers, {})) std::move(task)();
  }
  CollectedReport second() { return result.value().at(NodeId(2)); }

  ManualClock clock;
  std::map<NodeId, std::vector<ReportCollector::OnReport>> requests;
  std::vector<Task> timers;
  std::optional<CollectedReports> result;
  ReportCollector collector{clock,
                            {[this](NodeId node, const ReportRequest&, auto done) {
                               requests[node].push_back(std::move(done));
                             },
                             [this](Duration, Task task) { timers.push_back(std::move(task)); }}};
};

TEST_CASE("report collector: viewers share requests and recent reports") {
  CollectorFixture f;
  f.collect();
  f.collect();
  REQUIRE(f.requests[NodeId(1)].size() == 1);
  f.respond(1);
  REQUIRE(!f.result);
  f.respond(2);
  REQUIRE(f.second().problem.empty());
  f.collect();
  REQUIRE(f.second().report);
  f.pass(std::chrono::seconds(1));
  f.collect();
  f.respond(1);
  f.respond(2, fail(ErrorCode::kWouldBlock, ""));
  REQUIRE((!f.second().report && f.second().is_unreachable));
}

TEST_CASE("report collector: a late node is waited for once, and its old report is marked") {
  CollectorFixture f;
  f.collect();
  f.respond(1);
  f.pass(kReportWait);
  REQUIRE(f.second().problem == "it has not responded yet");
  f.respond(2);
  f.pass(std::chrono::seconds(3));
  f.collect();
  f.respond(1);
  f.pass(kReportWait);
  f.collect();  // without a timer
  REQUIRE(f.second().report);
  REQUIRE(f.second().problem == "it responds late; its figures are 3s old");
  f.pass(kLateReportAgeMax);
  f.collect();
  f.respond(1);
  REQUIRE(!f.second().report);
}

TEST_CASE("report collector: the requests to a silent node and the cache are bounded") {
  CollectorFixture f;
  for (std::size_t group = 0; group <= kCachedRequestsMax; ++group) {
    f.collect(std::to_string(group));
    f.respond(1);
    f.clock.elapsed += std::chrono::milliseconds(1);
  }
  REQUIRE(f.requests[NodeId(2)].size() == kReportsInFlightMax);
  REQUIRE(f.second().problem == "too many requests wait for it");
  f.collect("1");
  REQUIRE(f.requests[NodeId(1)].empty());
  f.collect("0");
  REQUIRE(f.requests[NodeId(1)].size() == 1);
}

}  // namespace
}  // namespace millrace::node
