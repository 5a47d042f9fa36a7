#include <fmt/format.h>

#include <algorithm>

#include "cli/aws/node_progress.h"
#include "cli/commands/commands.h"

namespace millrace::cli {
namespace {

Answer<Outcome> show_stack_status(Context& context) {
  const AwsCli aws(context.invocation());
  CLI_LET(first, named_stack(aws, context.invocation()));
  CLI_LET(nodes, context.invocation().has("--wait") ? NodeProgress(aws, context).wait_for_nodes()
                                                    : read_stack_nodes(aws, first));
  CLI_LET(stack,
          context.invocation().has("--wait") ? named_stack(aws, context.invocation()) : first);
  Outcome outcome = NodeProgress::outcome_of(nodes);
  outcome.table_footer.push_back("stack: " + stack.status);
  if (const std::string& settings = stack.parameters["Settings"]; !settings.empty())
    outcome.table_footer.push_back("settings: " + settings);
  if (stack.status == "UPDATE_ROLLBACK_COMPLETE")
    outcome.notes.emplace_back("warning: the stack's latest update was rolled back");
  return outcome;
}

Answer<Outcome> restart_nodes(Context& context) {
  const AwsCli aws(context.invocation());
  CLI_LET(stack, named_stack(aws, context.invocation()));
  CLI_LET(nodes, read_stack_nodes(aws, stack));
  if (const auto id = context.invocation().integer("--node")) {
    std::erase_if(nodes, [&](const StackNode& node) { return node.id != *id; });
    if (nodes.empty())
      return problem(
          usage_problem("--node", fmt::format("the stack {} has no node {}", stack.name, *id)));
  }
  for (const StackNode& node : nodes) {
    if (node.report.empty())
      return problem({ExitCode::kFailed, "NO_REPORT", std::to_string(node.id),
                      fmt::format("node {} takes no requests: it has not booted yet, or has a "
                                  "template or a package of 0.4.0 or older",
                                  node.id),
                      "millrace aws status shows which"});
  }
  for (const StackNode& node : nodes)
    CLI_TRY(send_node_request(aws, fmt::format("{}/{}", stack.parameter_path("restart"), node.id)));
  if (context.invocation().has("--no-wait"))
    return Outcome{
        .notes = {"the nodes take their turns; millrace aws status --wait follows them"}};
  CLI_LET(restarted, NodeProgress(aws, context).wait_for_nodes());
  return NodeProgress::outcome_of(restarted);
}

}  // namespace

Command aws_status_command() {
  return {
      .path = "aws status",
      .summary = "Show the nodes of a cluster in AWS, and their pending work",
      .details =
          "The nodes report each minute, so it needs only AWS's credentials. It exits with 1 if a "
          "node has failed.",
      .argument = stack_argument(),
      .options = AwsCli::options({{.names = "--wait",
                                   .text = "first wait until every node has the stack's state",
                                   .kind = ValueKind::kFlag},
                                  NodeProgress::option()}),
      .shape = NodeProgress::shape(),
      .examples = {{"millrace aws status events", "releases, images, certificates and work"},
                   {"millrace aws status events --wait", "after Terraform has updated the stack"}},
      .answer = or_failed<show_stack_status>,
  };
}

Command aws_restart_command() {
  return {
      .path = "aws restart",
      .summary = "Restart the nodes of a cluster in AWS, one at a time",
      .details = "Each node waits for its turn, and keeps its instance.",
      .argument = stack_argument(),
      .options = AwsCli::options({{.names = "--node",
                                   .value = "ID",
                                   .text = "only this node",
                                   .kind = ValueKind::kInteger,
                                   .min = 1},
                                  {.names = "--no-wait",
                                   .text = "return when the request is stored",
                                   .kind = ValueKind::kFlag},
                                  NodeProgress::option()}),
      .shape = NodeProgress::shape(),
      .examples = {{"millrace aws restart events", "all nodes"},
                   {"millrace aws restart events --node 2", "one node"}},
      .answer = or_failed<restart_nodes>,
  };
}

}  // namespace millrace::cli
