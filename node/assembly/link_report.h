#pragma once

#include <vector>

#include "base/node_link.h"
#include "node/loops/mutex.h"

namespace millrace::node {

/// Holds the newest state of this node's links for other threads, and logs what changes in it.
///
/// Owner: ClusterMember. update() is for the metadata loop.
class LinkReport {
 public:
  void update(std::vector<NodeLink> links);
  [[nodiscard]] std::vector<NodeLink> read() const;

 private:
  mutable Mutex mutex_;
  std::vector<NodeLink> links_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace millrace::node
