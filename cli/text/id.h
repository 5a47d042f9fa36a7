#pragma once

#include <string>

#include "base/cluster_id.h"
#include "cli/problem.h"

namespace millrace::cli {

/// The value of --cluster-id.
Answer<ClusterId> parse_cluster_id(const std::string& text);

}  // namespace millrace::cli
