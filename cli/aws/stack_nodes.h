#pragma once

#include <string>
#include <vector>

#include "cli/aws/stack.h"

/// The nodes of a stack, from its Auto Scaling groups and from what they report in Parameter Store
/// (docs/formats/aws-parameters.md).
namespace millrace::cli {

struct StackNode {
  enum class State : std::uint8_t { kDone, kWorking, kFailed };

  int id = 0;
  std::string zone;
  std::string instance;  // empty while none is in service
  Json report;           // of that instance; an empty object if it has made none
  State state = State::kWorking;
  std::string activity;  // what the node does, waits for, or has failed at
};

/// By id. A node is done if it serves, is in sync, and has all of the stack's current state.
Answer<std::vector<StackNode>> read_stack_nodes(const AwsCli& aws, const StackDescription& stack);

/// The value of Settings that the stack has last handed to its nodes.
Answer<std::string> read_wanted_settings(const AwsCli& aws, const StackDescription& stack);

/// Stores a request for the nodes in the parameter `name`. Returns its token, which their reports
/// repeat when it is done.
Answer<std::string> send_node_request(const AwsCli& aws, const std::string& name,
                                      const std::string& arguments = "");

/// The lines of the boot step in the instance's console log, oldest first.
std::vector<std::string> boot_step_lines(const AwsCli& aws, const std::string& instance);

}  // namespace millrace::cli
