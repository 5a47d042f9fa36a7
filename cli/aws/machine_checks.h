#pragma once

#include <string>
#include <vector>

#include "cli/aws/stack_nodes.h"

namespace millrace::cli {

/// Checks for each node that its zone offers its instance type, and that its package and its image
/// are for that type's processor. `parameters` are all that the stack would have, and
/// `previous_package` is the one that the nodes run, or empty.
Answer<void> check_machines(const AwsCli& aws, StackParameters parameters,
                            const std::vector<StackNode>& nodes,
                            const std::string& previous_package);

/// The newest image of Debian 13 for the instance type's processor.
Answer<std::string> latest_image(const AwsCli& aws, const std::string& instance_type);

}  // namespace millrace::cli
