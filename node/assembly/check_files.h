#pragma once

#include "base/result.h"
#include "node/config/node_config.h"

namespace millrace::node {

/// Looks at the files that the settings name and a start needs: those of the certificates for
/// clients and other nodes. Changes nothing. Errors: kInvalidConfig, one sentence that names the
/// file and says what to do.
Status check_files(NodeConfig config);

}  // namespace millrace::node
