#include "node/assembly/link_report.h"

#include <algorithm>

#include "node/log/log.h"

namespace millrace::node {
namespace {

void log_link_change(const NodeLink& before, const NodeLink& now) {
  if (now.is_broken != before.is_broken)
    log_info(now.is_broken ? "another node does not respond" : "another node responds again",
             {{"node", now.to.value()}});
  if (now.has_other_metadata && !before.has_other_metadata) {
    log_error(
        "another node has different metadata than this one; keep both disks, and see "
        "docs/operations/recovery.md",
        {{"node", now.to.value()}});
  }
}

}  // namespace

void LinkReport::update(std::vector<NodeLink> links) {
  const std::vector<NodeLink> before = read();
  if (links == before) return;
  for (const NodeLink& link : links) {
    const auto old = std::ranges::find(before, link.to, &NodeLink::to);
    log_link_change(old == before.end() ? NodeLink() : *old, link);
  }
  const MutexLock lock(mutex_);
  links_ = std::move(links);
}

std::vector<NodeLink> LinkReport::read() const {
  const MutexLock lock(mutex_);
  return links_;
}

}  // namespace millrace::node
