#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "cli/problem.h"

namespace millrace::cli {

/// The id of a node; `target` is the argument or flag that a problem names.
Answer<NodeId> parse_node_id(const std::string& target, const std::string& text);
/// Parses a list such as "1,2,3": at least one id, and no duplicates.
Answer<std::vector<NodeId>> parse_node_ids(const std::string& target, const std::string& text);

}  // namespace millrace::cli
