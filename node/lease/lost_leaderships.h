#pragma once

#include <map>

#include "controller/metadata/image.h"

namespace millrace::node {

/// Remembers for each broker by which metadata offset it last lost a leadership. A broker whose
/// metadata reaches that offset leads in no epoch that this node knows to be over.
///
/// Owner: the PeerMonitor.
class LostLeaderships {
 public:
  /// To be called for consecutive pairs of images, between which images may be skipped.
  void on_change(const controller::MetadataImage& before, const controller::MetadataImage& after);
  /// The end of an image that contains the broker's last loss.
  [[nodiscard]] Offset known_from(NodeId broker) const;

 private:
  std::map<NodeId, Offset> of_broker_;
  Offset of_unknown_broker_{0};  // a skipped image may have had any leader
};

}  // namespace millrace::node
