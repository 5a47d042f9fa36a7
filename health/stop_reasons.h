#pragma once

#include "health/reasons.h"

namespace millrace::health {

/// Returns what would fail while `node` is stopped, one reason per topic and kind. Pure.
///   no_leader       no other replica has all committed records
///   writes_refused  fewer replicas than min.insync.replicas would be in sync
///   no_majority     the metadata quorum would lose its majority
HealthReasons reasons_not_to_stop(NodeId node, const ClusterSnapshot& cluster);

/// Returns the certificate problems that make stopping `node` unsafe, as reasons of kind
/// `certificate`: `node` could not restart, or another node has an expired certificate and so could
/// not connect to a new quorum leader. Pure.
HealthReasons certificates_to_renew(NodeId node, const std::map<NodeId, NodeCondition>& nodes);

}  // namespace millrace::health
