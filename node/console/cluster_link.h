#pragma once

#include <absl/functional/any_invocable.h>

#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/settings/settings.h"
#include "controller/metadata/image.h"
#include "node/console/node_report.h"

namespace millrace::node {

/// The cluster as this node's copy of the metadata and its member of the quorum know it.
struct ClusterView {
  controller::ImagePtr image = controller::MetadataImage::empty();
  NodeId quorum_leader = kNoNode;
  std::vector<NodeId> voters{};
  std::vector<VoterContact> voter_contacts{};  // empty unless this node leads the quorum
  NodeId node_id = kNoNode;
  const Settings* file_settings = nullptr;  // of this node; immutable
};

/// The console's port to the metadata loop. It is called on the HTTP loop, and its callbacks run
/// there later.
class ClusterLink {
 public:
  using OnView = absl::AnyInvocable<void(ClusterView) &&>;
  using OnResponse = absl::AnyInvocable<void(Result<SharedBytes>) &&>;

  virtual ~ClusterLink() = default;
  virtual void view(OnView done) = 0;
  /// Sends a request for a report; see Peers::ask. Fails with kUnsupportedVersion if the node's
  /// release makes no reports.
  virtual void send(NodeId to, SharedBytes request, Duration timeout, OnResponse done) = 0;
};

}  // namespace millrace::node
