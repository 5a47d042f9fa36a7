#pragma once

#include "health/reasons.h"

namespace millrace::health {

/// What would fail while `node` is stopped, one reason a topic and kind; none: it can be. Pure.
///   no_leader       nobody else has what is committed
///   writes_refused  fewer replicas than min.insync.replicas would be in sync
///   no_majority     the quorum could decide nothing
HealthReasons reasons_to_stay(NodeId node, const ClusterSnapshot& cluster);

/// certificate: `node` could not start again, or another one, whose certificate expired, would be
/// lost as soon as it has to connect to the next leader of the quorum. Pure.
HealthReasons certificates_to_renew(NodeId node, const std::map<NodeId, NodeCondition>& nodes);

}  // namespace millrace::health
