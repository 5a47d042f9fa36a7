#pragma once

#include <vector>

#include "cli/context.h"

namespace millrace::cli {

/// The nodes that a command queries one by one.
struct ChosenNodes {
  Client* client = nullptr;
  kafka::MetadataResponse cluster;
  std::vector<NodeId> ids;         // sorted
  std::vector<std::string> notes;  // one for each fenced node that is skipped
};

Option node_option(std::string text);
/// Returns the node of --node, or else all active nodes. Problems: no such node is active.
Answer<ChosenNodes> chosen_nodes(Context& context);

}  // namespace millrace::cli
