#pragma once

#include <string>

#include "node/metrics/metrics_text.h"
#include "node/replication/replication_counters.h"

namespace millrace::node {

/// Adds three samples of the counter `name`: the bytes exchanged with the same rack, with other
/// racks, and with an unknown rack (label `az`).
void add_bytes_by_rack(MetricsText& text, const std::string& name, const char* help,
                       const broker::BytesByRack& bytes);

/// The part of /metrics about the streams that replicate partitions.
void add_replication_metrics(MetricsText& text, const ReplicationCounters& counters);

}  // namespace millrace::node
