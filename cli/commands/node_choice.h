#pragma once

#include <vector>

#include "cli/context.h"

namespace millrace::cli {

/// The nodes that a command asks one by one.
struct ChosenNodes {
  Client* client = nullptr;
  kafka::MetadataResponse cluster;
  std::vector<NodeId> ids;         // sorted
  std::vector<std::string> notes;  // of registered nodes that are left out
};

Option node_option(std::string text);
/// That of --node, or all that serve. Problems: no such node serves.
Answer<ChosenNodes> chosen_nodes(Context& context);

}  // namespace millrace::cli
