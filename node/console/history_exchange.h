#pragma once

#include <functional>
#include <map>
#include <vector>

#include "node/console/history.h"
#include "node/console/report_collector.h"

namespace millrace::node {

/// Keeps the histories of the other nodes up to date in this node's ClusterHistory. The first
/// response of each node also returns what that node has kept of this one, and of nodes that are
/// lost. Owned by the Console, on the HTTP loop.
class HistoryExchange {
 public:
  using Request = std::function<void(NodeId, const ReportRequest&, ReportCollector::OnReport)>;

  /// `clock` and `history` outlive the exchange.
  HistoryExchange(NodeId self, const Clock& clock, ClusterHistory& history, Request request)
      : self_(self), clock_(clock), history_(history), request_(std::move(request)) {}

  /// Requests the new points of each of the nodes, unless a request to it is in flight. Drops old
  /// points.
  void refresh(const std::vector<NodeId>& nodes);

 private:
  struct Peer {
    TimestampMs since{0};  // the start of the newest point that it has sent of itself
    bool is_in_flight = false;
  };
  void on_report(NodeId node, const Result<ReportPtr>& report);

  const NodeId self_;
  const Clock& clock_;
  ClusterHistory& history_;
  const Request request_;
  std::map<NodeId, Peer> peers_;
};

}  // namespace millrace::node
