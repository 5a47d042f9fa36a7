#include "node/console/history_exchange.h"

#include <algorithm>

namespace millrace::node {

void HistoryExchange::refresh(const std::vector<NodeId>& nodes) {
  for (auto& [node, history] : history_) history.expire(clock_.wall_now());
  std::erase_if(history_, [](const auto& each) { return each.second.empty(); });
  std::erase_if(peers_,
                [&](const auto& each) { return std::ranges::count(nodes, each.first) == 0; });
  for (const NodeId node : nodes) {
    if (node == self_) continue;
    Peer& peer = peers_[node];
    if (std::exchange(peer.is_in_flight, true)) continue;
    // A clock may have been set back.
    const TimestampMs since = std::min(peer.since, clock_.wall_now());
    request_(node, {.kind = ReportKind::kHistory, .since = since, .requester = self_},
             [this, node](const Result<ReportPtr>& report) { on_report(node, report); });
  }
}

void HistoryExchange::on_report(NodeId node, const Result<ReportPtr>& report) {
  Peer& peer = peers_[node];
  peer.is_in_flight = false;
  if (!report) return;
  for (const HistoryExcerpt& excerpt : (*report)->histories) {
    history_[excerpt.node].merge(excerpt, clock_.wall_now());
    if (excerpt.node == node && !excerpt.points.front().empty())
      peer.since = excerpt.points.front().back().start;
  }
}

}  // namespace millrace::node
