#pragma once

#include "health/reasons.h"

namespace millrace::health {

/// compression_pending: a topic's compression.type takes effect when millrace.version is raised.
/// One reason per topic.
HealthReasons pending_compression(const std::map<NodeId, NodeCondition>& nodes);
/// unknown_rack: millrace.client.racks names a rack that no node has.
HealthReasons unknown_client_racks(const std::map<NodeId, NodeCondition>& nodes);

}  // namespace millrace::health
