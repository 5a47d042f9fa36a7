#pragma once

#include "tests/support/broker_harness/broker_harness.h"

namespace millrace::sim {

/// Puts brokers 1 to 3 into the racks az-1 to az-3, and partition 0 of "t" on all of them. Only 1
/// and 2 are in sync.
void add_replicas(BrokerHarness& broker, NodeId leader);

}  // namespace millrace::sim
