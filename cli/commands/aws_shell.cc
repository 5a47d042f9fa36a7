#include <fmt/format.h>

#include "cli/aws/stack.h"
#include "cli/commands/commands.h"
#include "cli/context.h"

namespace millrace::cli {
namespace {

Answer<std::string> instance_of_node(const AwsCli& aws, const Invocation& invocation) {
  CLI_LET(stack, stack_name_of(invocation));
  const auto node = invocation.integer("--node").value_or(1);
  CLI_LET(instance, running_instance(aws, stack, node));
  if (instance) return *instance;
  return problem({ExitCode::kFailed, "NO_INSTANCE", stack,
                  fmt::format("node {} of the stack {} has no running instance", node, stack),
                  "check the name and the region, or try another node with --node"});
}

std::vector<Problem> open_node_shell(Context& context) {
  const AwsCli aws(context.invocation());
  const auto instance = instance_of_node(aws, context.invocation());
  if (!instance) return {instance.error()};
  return {aws.become({"ssm", "start-session", "--target", *instance})};
}

}  // namespace

Command aws_shell_command() {
  return {
      .path = "aws shell",
      .summary = "Open a shell on a node in AWS",
      .details =
          "Finds the node's instance and runs aws ssm start-session, which needs AWS's Session "
          "Manager plugin on this machine. "
          "The exit code is that of the aws command.",
      .argument = stack_argument(),
      .options = AwsCli::options({{.names = "--node",
                                   .value = "ID",
                                   .text = "which node",
                                   .kind = ValueKind::kInteger,
                                   .fallback = "1",
                                   .min = 1}}),
      .examples = {{"millrace aws shell trial", "on node 1"}},
      .stream = open_node_shell,
      .refused_formats = formats_but_table(),
  };
}

}  // namespace millrace::cli
