#pragma once

#include <vector>

#include "cli/client/client.h"

namespace millrace::cli {

/// Cordons each of the nodes, or with `validate_only` checks that the cluster would.
Answer<void> cordon_nodes(Client& client, const std::vector<NodeId>& nodes, bool validate_only);

}  // namespace millrace::cli
