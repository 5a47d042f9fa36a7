#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "cli/aws/stack_nodes.h"
#include "cli/context.h"

namespace millrace::cli {

/// Waits for the nodes of a stack, and prints each change of their activities.
class NodeProgress {
 public:
  /// --stall-timeout, which the functions read.
  static Option option();
  /// The shape of outcome_of().
  static Shape shape();
  /// The nodes that have failed are also errors.
  static Outcome outcome_of(const std::vector<StackNode>& nodes);

  NodeProgress(const AwsCli& aws, Context& context) : aws_(aws), context_(context) {}

  /// Returns when no operation on the stack is in progress and all nodes are done, or when one has
  /// failed. Problems: the stack's operation has failed, or nothing has changed for too long.
  Answer<std::vector<StackNode>> wait_for_nodes();
  /// Returns when node 1 has carried out the request to resize with this token.
  Answer<void> wait_for_resize(const std::string& token);

 private:
  using Lines = std::vector<std::string>;
  /// Adds what is not done yet to the lines, and returns whether to stop waiting.
  using Check = std::function<Answer<bool>(const StackDescription&, Lines&)>;

  Answer<void> poll(const Check& check);
  Answer<bool> check_once(const Check& check, Lines& lines);

  const AwsCli& aws_;
  Context& context_;
  std::vector<StackNode> nodes_;  // of the latest poll
};

}  // namespace millrace::cli
