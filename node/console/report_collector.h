#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/executor.h"
#include "base/result.h"
#include "node/console/node_report.h"

namespace millrace::node {

/// How long a request of the API waits for the nodes. A later report serves the next request.
inline constexpr std::chrono::milliseconds kReportWait{600};
/// The report of a node that is late is shown up to this age.
inline constexpr std::chrono::seconds kLateReportAgeMax{20};
/// The different requests whose reports are kept.
inline constexpr std::size_t kCachedRequestsMax = 64;
/// The requests in flight to one node. Heartbeats share their limit in Peers, and must find room.
inline constexpr std::size_t kReportsInFlightMax = 16;

/// What is known from one node.
struct CollectedReport {
  ReportPtr report;       // null if there is none
  std::string problem{};  // why there is none, or only an old one
  bool is_unreachable = false;
};
using CollectedReports = std::map<NodeId, CollectedReport>;

/// Requests a report from all nodes, and returns within kReportWait whatever it has by then. It
/// caches the reports, so that the load on the nodes does not grow with the number of viewers.
/// Owned by the Console, on the HTTP loop.
class ReportCollector {
 public:
  using OnReport = absl::AnyInvocable<void(Result<ReportPtr>) &&>;
  using Done = absl::AnyInvocable<void(const CollectedReports&) &&>;
  /// Neither calls back before it has returned.
  struct Callbacks {
    std::function<void(NodeId, const ReportRequest&, OnReport)> request;
    std::function<void(Duration, Task)> after;
  };

  ReportCollector(const Clock& clock, Callbacks callbacks)
      : clock_(clock), callbacks_(std::move(callbacks)) {}

  /// Reuses reports that are younger than `age_max`. May call `done` at once.
  void collect(const std::vector<NodeId>& nodes, const ReportRequest& request, Duration age_max,
               Done done);
  /// Frees the reports that nobody has asked for within kLateReportAgeMax.
  void expire();

 private:
  struct Entry {
    ReportPtr report;
    std::optional<Error> error;  // instead of the report
    MonotonicTime received_at;
    std::optional<MonotonicTime> in_flight_since;
  };
  struct Cached {
    std::map<NodeId, Entry> nodes;
    MonotonicTime used_at;
  };
  struct Waiter {
    ReportRequest request;
    std::vector<NodeId> nodes;
    Done done;
  };

  Cached& use(const ReportRequest& request);
  void maybe_request(NodeId node, const ReportRequest& request, Duration age_max, Entry& entry);
  void on_report(NodeId node, const ReportRequest& request, Result<ReportPtr> report);
  [[nodiscard]] bool is_settled(const Waiter& waiter);
  void finish(std::uint64_t id);
  [[nodiscard]] CollectedReport result_of(const Entry& entry) const;

  const Clock& clock_;
  const Callbacks callbacks_;
  std::map<ReportRequest, Cached> cache_;
  std::map<NodeId, std::size_t> in_flight_;
  std::map<std::uint64_t, Waiter> waiters_;  // at most one for each HTTP connection
  std::uint64_t last_waiter_ = 0;
};

}  // namespace millrace::node
