#pragma once

#include "cli/apply/apply_plan.h"

namespace millrace::cli {

/// Decides with the nodes' own authorizer whether the plan's changes of ACLs are safe. Problems:
/// LOCKOUT if the caller loses a right that it needs to finish the plan or to compare the files
/// again; OPENS_RESOURCE if a removal allows everyone something.
Answer<void> check_access_changes(const ApplyPlan& plan, const ClusterSpec& spec,
                                  const LiveCluster& live, const ApplyOptions& options);

}  // namespace millrace::cli
