#include "node/console/report_collector.h"

#include <algorithm>

#include "base/duration_text.h"

namespace millrace::node {

void ReportCollector::collect(const std::vector<NodeId>& nodes, const ReportRequest& request,
                              Duration age_max, Done done) {
  Cached& cached = use(request);
  for (const NodeId node : nodes) maybe_request(node, request, age_max, cached.nodes[node]);
  const std::uint64_t id = ++last_waiter_;
  const Waiter& waiter = waiters_[id] = {request, nodes, std::move(done)};
  if (is_settled(waiter)) return finish(id);
  callbacks_.after(kReportWait, [this, id] { finish(id); });
}

ReportCollector::Cached& ReportCollector::use(const ReportRequest& request) {
  if (cache_.size() >= kCachedRequestsMax && !cache_.contains(request)) {
    cache_.erase(
        std::ranges::min_element(cache_, {}, [](const auto& each) { return each.second.used_at; }));
  }
  Cached& cached = cache_[request];
  cached.used_at = clock_.now();
  return cached;
}

void ReportCollector::maybe_request(NodeId node, const ReportRequest& request, Duration age_max,
                                    Entry& entry) {
  const MonotonicTime now = clock_.now();
  if (entry.in_flight_since || (entry.report && now - entry.received_at < age_max)) return;
  if (in_flight_[node] >= kReportsInFlightMax) {
    entry = {.error = Error{ErrorCode::kLimitReached, "too many requests wait for it"}};
    return;
  }
  ++in_flight_[node];
  entry.in_flight_since = now;
  callbacks_.request(node, request, [this, node, request](Result<ReportPtr> report) {
    on_report(node, request, std::move(report));
  });
}

void ReportCollector::on_report(NodeId node, const ReportRequest& request,
                                Result<ReportPtr> report) {
  if (--in_flight_[node] == 0) in_flight_.erase(node);
  const auto cached = cache_.find(request);
  if (cached == cache_.end()) return;
  Entry& entry = cached->second.nodes[node] = {.received_at = clock_.now()};
  if (report) {
    entry.report = std::move(*report);
  } else {
    entry.error = report.error();
  }
  std::vector<std::uint64_t> settled;
  for (const auto& [id, waiter] : waiters_) {
    if (waiter.request == request && is_settled(waiter)) settled.push_back(id);
  }
  for (const std::uint64_t id : settled) finish(id);
}

/// Nobody waits again for a node that is late already, or whose last request has timed out.
bool ReportCollector::is_settled(const Waiter& waiter) {
  Cached& cached = use(waiter.request);
  return std::ranges::all_of(waiter.nodes, [&](NodeId node) {
    const Entry& entry = cached.nodes[node];
    return !entry.in_flight_since || clock_.now() - *entry.in_flight_since >= kReportWait ||
           (entry.error && entry.error->code == ErrorCode::kTimedOut);
  });
}

void ReportCollector::finish(std::uint64_t id) {
  auto waiter = waiters_.extract(id);
  if (waiter.empty()) return;
  Cached& cached = use(waiter.mapped().request);
  CollectedReports reports;
  for (const NodeId node : waiter.mapped().nodes) reports[node] = result_of(cached.nodes[node]);
  std::move(waiter.mapped().done)(reports);
}

CollectedReport ReportCollector::result_of(const Entry& entry) const {
  if (entry.error) {
    switch (entry.error->code) {
      case ErrorCode::kWouldBlock:
      case ErrorCode::kReplicaNotAvailable:
        return {nullptr, "there is no connection to it", true};
      case ErrorCode::kTimedOut:
        return {nullptr, "it does not respond", true};
      default:
        return {nullptr, entry.error->message};
    }
  }
  if (entry.report && !entry.in_flight_since) return {entry.report};
  const auto age = std::chrono::floor<std::chrono::seconds>(clock_.now() - entry.received_at);
  if (!entry.report || age > kLateReportAgeMax) return {nullptr, "it has not responded yet"};
  return {entry.report, "it responds late; its figures are " + age_text(age) + " old"};
}

void ReportCollector::expire() {
  std::erase_if(cache_, [now = clock_.now()](const auto& each) {
    return now - each.second.used_at > kLateReportAgeMax;
  });
}

}  // namespace millrace::node
