#include "broker/replication/replica_set.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/planted.h"

namespace millrace::broker {

ReplicaSet::ReplicaSet(std::span<const NodeId> replicas, std::span<const NodeId> isr,
                       std::int32_t isr_min)
    : isr_(isr.begin(), isr.end()), isr_min_(isr_min) {
  for (const NodeId node : replicas) ends_.emplace(node, kNoOffset);
}

void ReplicaSet::set_replicas(std::span<const NodeId> replicas) {
  for (const NodeId node : replicas) ends_.try_emplace(node, kNoOffset);
  std::erase_if(ends_, [&](const auto& each) {
    return std::find(replicas.begin(), replicas.end(), each.first) == replicas.end();
  });
  std::erase_if(awaited_, [&](NodeId node) { return !ends_.contains(node); });
}

void ReplicaSet::commit_isr(std::span<const NodeId> isr, std::int32_t isr_min) {
  isr_ = {isr.begin(), isr.end()};
  isr_min_ = isr_min;
  std::erase_if(additions_, [&](NodeId node) { return isr_.contains(node); });
  std::erase_if(removals_, [&](NodeId node) { return !isr_.contains(node); });
}

void ReplicaSet::withdraw_all() {
  additions_.clear();
  removals_.clear();
}

bool ReplicaSet::set_awaited(std::vector<NodeId> nodes) {
  awaited_.swap(nodes);
  return std::ranges::any_of(
      nodes, [&](NodeId node) { return std::ranges::find(awaited_, node) == awaited_.end(); });
}

void ReplicaSet::advance(NodeId node, Offset end) {
  const auto found = ends_.find(node);
  if (found != ends_.end()) found->second = std::max(found->second, end);
}

void ReplicaSet::restart(NodeId node, Offset end) {
  const auto found = ends_.find(node);
  if (found != ends_.end()) found->second = end;
}

Offset ReplicaSet::high_watermark(Offset before) const {
  if (!has_min_isr() && !planted(Bug::kMinIsrIgnored)) return before;
  std::optional<Offset> lowest;
  const auto count = [&](NodeId node) {
    if (planted(Bug::kRemovalNotCounted) && removals_.contains(node)) return;
    const auto found = ends_.find(node);
    const Offset end = found == ends_.end() ? kNoOffset : found->second;
    lowest = std::min(end, lowest.value_or(end));
  };
  std::ranges::for_each(isr_, count);
  if (!planted(Bug::kAdditionNotCounted)) std::ranges::for_each(additions_, count);
  std::ranges::for_each(awaited_, count);
  return std::max(before, lowest.value_or(before));
}

std::string ReplicaSet::describe() const {
  std::string text;
  for (const auto& [node, end] : ends_) {
    text += fmt::format("{}{}:{}{}{}{}", text.empty() ? "" : " ", node.value(), end.value(),
                        isr_.contains(node) ? " in" : " out",
                        additions_.contains(node) ? " joining" : "",
                        removals_.contains(node) ? " leaving" : "");
  }
  return fmt::format("[{}] min={}", text, isr_min_);
}

}  // namespace millrace::broker
