#pragma once

#include "base/result.h"
#include "node/config/node_config.h"

namespace millrace::node {

/// Validates the files that the settings name and that a start needs: the certificates for clients
/// and for other nodes. Changes nothing. Errors: kInvalidConfig, one sentence that names the file
/// and says what to do.
Status check_files(NodeConfig config);

}  // namespace millrace::node
