#pragma once

#include <functional>
#include <utility>

#include "node/console/report_collector.h"

namespace millrace::node {

/// How long a report may take, on this node or on another one.
inline constexpr std::chrono::seconds kReportTimeout{5};
/// The reports that may wait for a shard that hangs.
inline constexpr std::size_t kPendingReportsMax = 1'024;

/// Gives this node's reports a timeout, and limits the number that the shards have not finished.
/// Owned by the Console, on the HTTP loop.
class PendingReports {
 public:
  using OnMade = absl::AnyInvocable<void(ReportPtr) &&>;
  /// Neither calls back before it has returned.
  struct Callbacks {
    std::function<void(const ReportRequest&, OnMade)> make;
    std::function<void(Duration, Task)> after;
  };

  explicit PendingReports(Callbacks callbacks) : callbacks_(std::move(callbacks)) {}

  /// Calls `done` later and once: with the report, or with kTimedOut after kReportTimeout.
  void start(const ReportRequest& request, ReportCollector::OnReport done);

 private:
  const Callbacks callbacks_;
  std::size_t count_ = 0;
};

}  // namespace millrace::node
