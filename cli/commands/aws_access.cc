#include <fmt/format.h>

#include <ostream>

#include "cli/aws/stack.h"
#include "cli/commands/commands.h"
#include "cli/context.h"
#include "cli/text/duration.h"

namespace millrace::cli {
namespace {

constexpr long long kConsolePort = 9644;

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

/// The node accepts a password without TLS from its loopback address, which is where the tunnel
/// ends. So the browser needs neither the node's name nor the stack's CA.
std::vector<Problem> open_console_tunnel(Context& context) {
  const AwsCli aws(context.invocation());
  const auto instance = instance_of_node(aws, context.invocation());
  if (!instance) return {instance.error()};
  const auto port = context.invocation().integer("--port").value_or(kConsolePort);
  context.io().err << fmt::format(
                          "open http://localhost:{} and log in as a user of the cluster; Ctrl-C "
                          "closes the tunnel\n",
                          port)
                   << std::flush;
  return {aws.become({"ssm", "start-session", "--target", *instance, "--document-name",
                      "AWS-StartPortForwardingSession", "--parameters",
                      fmt::format("portNumber={},localPortNumber={}", kConsolePort, port)})};
}

Answer<void> show_boot_log(Context& context, const AwsCli& aws) {
  CLI_LET(instance, instance_of_node(aws, context.invocation()));
  CLI_LET(response, aws.call({"ec2", "get-console-output", "--latest", "--instance-id", instance}));
  context.io().out << text_in(response, "Output") << '\n';
  return {};
}

Answer<void> show_logs(Context& context) {
  const Invocation& invocation = context.invocation();
  const AwsCli aws(invocation);
  const bool follows = invocation.has("--follow");
  if (invocation.has("--boot") && (follows || invocation.has("--since")))
    return problem(usage_problem("--boot", "--boot takes neither --follow nor --since"));
  if (invocation.has("--boot")) return show_boot_log(context, aws);
  CLI_LET(since, parse_duration(invocation.text_or("--since", "1h"), "--since"));
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(since).count();
  CLI_LET(stack, named_stack(aws, invocation));
  if (const std::string& group = stack.outputs["LogGroup"]; !group.empty()) {
    AwsCli::Words words{"logs", "tail", group, "--since", fmt::format("{}s", seconds)};
    if (const auto node = invocation.integer("--node"))
      words.insert(words.end(), {"--log-stream-name-prefix", fmt::format("node-{}/", *node)});
    if (follows) words.emplace_back("--follow");
    return problem(aws.become(std::move(words)));
  }
  CLI_LET(instance, instance_of_node(aws, invocation));
  const Json parameters{{"command", Json::array({fmt::format(
                                        "sudo journalctl --no-pager -u 'millrace*' --since -{}s{}",
                                        seconds, follows ? " --follow --no-tail" : "")})}};
  return problem(aws.become({"ssm", "start-session", "--target", instance, "--document-name",
                             "AWS-StartInteractiveCommand", "--parameters", parameters.dump()}));
}

std::vector<Problem> print_logs(Context& context) {
  const Answer<void> shown = show_logs(context);
  return shown ? std::vector<Problem>() : std::vector{shown.error()};
}

Option stack_node_option(const char* text, const char* fallback) {
  return {.names = "--node",
          .value = "ID",
          .text = text,
          .kind = ValueKind::kInteger,
          .fallback = fallback,
          .min = 1};
}

}  // namespace

Command aws_console_command() {
  return {
      .path = "aws console",
      .summary = "Open a tunnel to the console of a cluster in AWS",
      .details = "It needs AWS's Session Manager plugin on this machine, and no route to the VPC.",
      .argument = stack_argument(),
      .options = AwsCli::options({stack_node_option("which node serves it", "1"),
                                  {.names = "--port",
                                   .value = "PORT",
                                   .text = "the port on this machine",
                                   .kind = ValueKind::kInteger,
                                   .fallback = "9644",
                                   .min = 1,
                                   .max = 65'535}}),
      .examples = {{"millrace aws console events", "then open http://localhost:9644"}},
      .stream = open_console_tunnel,
      .refused_formats = formats_but_table(),
  };
}

Command aws_logs_command() {
  return {
      .path = "aws logs",
      .summary = "Show the logs of the nodes of a cluster in AWS",
      .details =
          "With the stack's parameter LogDays, it reads CloudWatch, which also has the logs of "
          "replaced instances. Otherwise it reads one node's journal through Session Manager.",
      .argument = stack_argument(),
      .options = AwsCli::options(
          {stack_node_option("only this node; without CloudWatch, node 1 is the default", ""),
           {.names = "--since",
            .value = "DURATION",
            .text = "how far back",
            .kind = ValueKind::kDuration,
            .fallback = "1h"},
           {.names = "--follow", .text = "keep printing new lines", .kind = ValueKind::kFlag},
           {.names = "--boot",
            .text = "show the instance's console log, for a node that does not come up",
            .kind = ValueKind::kFlag}}),
      .examples = {{"millrace aws logs events --node 2 --since 10m", "of one node"},
                   {"millrace aws logs events --node 2 --boot", "why it does not come up"}},
      .stream = print_logs,
      .refused_formats = formats_but_table(),
  };
}

Command aws_shell_command() {
  return {
      .path = "aws shell",
      .summary = "Open a shell on a node in AWS",
      .details =
          "Finds the node's instance and runs aws ssm start-session, which needs AWS's Session "
          "Manager plugin on this machine. "
          "The exit code is that of the aws command.",
      .argument = stack_argument(),
      .options = AwsCli::options({stack_node_option("which node", "1")}),
      .examples = {{"millrace aws shell trial", "on node 1"}},
      .stream = open_node_shell,
      .refused_formats = formats_but_table(),
  };
}

}  // namespace millrace::cli
