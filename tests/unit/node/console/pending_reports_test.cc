#include "node/console/pending_reports.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("pending reports: requests time out while a shard hangs, and few reach the shard") {
  std::vector<PendingReports::OnMade> at_shard;
  std::vector<Task> timers;
  PendingReports reports(
      {[&](const ReportRequest&, auto made) { at_shard.push_back(std::move(made)); },
       [&](Duration, Task task) { timers.push_back(std::move(task)); }});
  std::size_t made = 0;
  std::size_t timed_out = 0;
  const auto start = [&] {
    reports.start({}, [&](const Result<ReportPtr>& report) { ++(report ? made : timed_out); });
  };
  const auto finish_shard = [&] {
    for (auto& each : std::exchange(at_shard, {})) std::move(each)(nullptr);
  };
  const auto pass_timeout = [&] {
    for (Task& task : std::exchange(timers, {})) std::move(task)();
  };

  for (std::size_t i = 0; i <= kPendingReportsMax; ++i) start();
  REQUIRE(at_shard.size() == kPendingReportsMax);
  pass_timeout();
  finish_shard();
  REQUIRE((made == 0 && timed_out == kPendingReportsMax + 1));

  start();
  finish_shard();
  pass_timeout();
  REQUIRE((made == 1 && timed_out == kPendingReportsMax + 1));
}

}  // namespace millrace::node
