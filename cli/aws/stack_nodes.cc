#include "cli/aws/stack_nodes.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <algorithm>

#include "cli/offline/machine.h"
#include "cli/text/moment.h"

namespace millrace::cli {
namespace {

using State = StackNode::State;

/// The first attempts may fail while Debian's own updates hold a lock.
constexpr std::ptrdiff_t kFailedInstallationsMax = 5;
/// A node repeats its report each hour.
constexpr std::chrono::hours kReportAgeMax{2};

using ParameterValues = std::map<std::string, std::string>;

Answer<ParameterValues> parameters_below(const AwsCli& aws, const std::string& path) {
  CLI_LET(response, aws.call({"ssm", "get-parameters-by-path", "--path", path}));
  ParameterValues values;
  for (const Json& each : list_in(response, "Parameters"))
    values[text_in(each, "Name").substr(path.size() + 1)] = text_in(each, "Value");
  return values;
}

/// What the nodes have to catch up with, and what they report; the maps are by node.
struct NodeParameters {
  std::string wanted_version;
  ParameterValues restarts;
  ParameterValues reports;
};

/// Returns a field of the parameter "wanted", or an empty string if that does not exist yet.
Answer<std::string> wanted_field(const AwsCli& aws, const StackDescription& stack,
                                 const char* name) {
  CLI_LET(wanted,
          aws.find({"ssm", "get-parameter", "--name", "/millrace/" + stack.name + "/wanted"},
                   "ParameterNotFound"));
  return text_in(wanted.value_or(Json::object()).value("Parameter", Json()), name);
}

Answer<NodeParameters> read_node_parameters(const AwsCli& aws, const StackDescription& stack) {
  if (!stack.takes_turns()) return NodeParameters();
  CLI_LET(version, wanted_field(aws, stack, "Version"));
  CLI_LET(restarts, parameters_below(aws, stack.parameter_path("restart")));
  CLI_LET(reports, parameters_below(aws, stack.parameter_path("status")));
  return NodeParameters{std::move(version), std::move(restarts), std::move(reports)};
}

std::string launch_version_in(const Json& group_or_instance) {
  return text_in(group_or_instance.value("LaunchTemplate", Json()), "Version");
}

Json report_of_instance(const std::string& text, const std::string& instance) {
  const Json report =
      is_too_deep(text) ? Json() : Json::parse(text, nullptr, /*allow_exceptions=*/false);
  return report.is_object() && text_in(report, "instance") == instance ? report : Json::object();
}

void set_state(StackNode& node, State state, std::string activity) {
  node.state = state;
  node.activity = std::move(activity);
}

TimestampMs parse_aws_time(const std::string& text) {
  return parse_moment(text, wall_now(), "").value_or(kNoTimestamp);
}

/// When the stack's latest operation has last changed a resource, or else when it began.
TimestampMs last_change_of(const AwsCli& aws, const StackDescription& stack) {
  const auto response = aws.call(
      {"cloudformation", "describe-stack-events", "--stack-name", stack.id, "--max-items", "1"});
  TimestampMs last = parse_aws_time(stack.changed_at);
  for (const Json& event : list_in(response.value_or(Json()), "StackEvents"))
    last = std::max(last, parse_aws_time(text_in(event, "Timestamp")));
  return last;
}

/// A launch that has failed before or during the stack's latest update may succeed now.
void judge_without_instance(const AwsCli& aws, const StackDescription& stack, const Json& group,
                            StackNode& node) {
  node.activity = "gets a new instance";
  const auto response =
      aws.call({"autoscaling", "describe-scaling-activities", "--auto-scaling-group-name",
                text_in(group, "AutoScalingGroupName"), "--max-items", "1"});
  for (const Json& activity : list_in(response.value_or(Json()), "Activities")) {
    const std::string code = text_in(activity, "StatusCode");
    if ((code == "Failed" || code == "Cancelled") &&
        parse_aws_time(text_in(activity, "StartTime")) >= last_change_of(aws, stack))
      set_state(node, State::kFailed, "gets no instance: " + text_in(activity, "StatusMessage"));
  }
}

/// The instance still installs its package, or has one of 0.4.0 or older.
void judge_by_console_log(const AwsCli& aws, StackNode& node) {
  const std::vector<std::string> lines = boot_step_lines(aws, node.instance);
  if (lines.empty()) return set_state(node, State::kWorking, "boots");
  const std::string& last = lines.back();
  if (last.ends_with("the cluster is healthy")) return set_state(node, State::kDone, "");
  const bool has_failed = last.starts_with("millrace: refused") ||
                          (last.starts_with("millrace: cannot install") &&
                           std::ranges::count(lines, last) >= kFailedInstallationsMax);
  set_state(node, has_failed ? State::kFailed : State::kWorking, "boots; " + last);
}

void judge_by_report(const Json& group, const NodeParameters& parameters, StackNode& node) {
  const Json& report = node.report;
  if (const Json time = report.value("time", Json());
      time.is_number_integer() &&
      time.get<std::int64_t>() <
          wall_now().value() / 1000 - std::chrono::seconds(kReportAgeMax).count())
    return set_state(node, State::kFailed, "has not reported for two hours; its instance may hang");
  const auto restart = parameters.restarts.find(std::to_string(node.id));
  if (text_in(report, "launch_version") != launch_version_in(group) ||
      text_in(report, "wanted_version") != parameters.wanted_version ||
      (restart != parameters.restarts.end() && text_in(report, "restart") != restart->second))
    return set_state(
        node, State::kWorking,
        report.contains("problem")
            ? "has not seen the latest change, or has failed: " + text_in(report, "problem")
            : "has not seen the latest change yet");
  if (report.contains("problem"))
    return set_state(node, State::kFailed, text_in(report, "problem"));
  set_state(node, report.contains("activity") ? State::kWorking : State::kDone,
            text_in(report, "activity"));
}

StackNode node_of_group(const AwsCli& aws, const StackDescription& stack, const Json& group,
                        NodeParameters& parameters) {
  StackNode node{.report = Json::object()};
  for (const Json& tag : list_in(group, "Tags")) {
    if (text_in(tag, "Key") == "millrace:node" &&
        !absl::SimpleAtoi(text_in(tag, "Value"), &node.id))
      node.id = 0;
  }
  for (const Json& zone : list_in(group, "AvailabilityZones")) {
    if (zone.is_string()) node.zone = zone.get<std::string>();
  }
  const std::vector<Json> instances = list_in(group, "Instances");
  const auto instance = std::ranges::find_if(
      instances, [](const Json& each) { return text_in(each, "LifecycleState") == "InService"; });
  if (instance == instances.end()) {
    judge_without_instance(aws, stack, group, node);
    return node;
  }
  node.instance = text_in(*instance, "InstanceId");
  node.report = report_of_instance(parameters.reports[std::to_string(node.id)], node.instance);
  if (!node.report.empty()) {
    judge_by_report(group, parameters, node);
  } else if (launch_version_in(*instance) != launch_version_in(group)) {
    node.activity = "waits to be replaced, which needs a node of 0.5.0 or newer";
  } else {
    judge_by_console_log(aws, node);
  }
  return node;
}

}  // namespace

Answer<std::vector<StackNode>> read_stack_nodes(const AwsCli& aws, const StackDescription& stack) {
  CLI_LET(groups, aws.call({"autoscaling", "describe-auto-scaling-groups", "--filters",
                            "Name=tag:millrace:cluster,Values=" + stack.name}));
  CLI_LET(parameters, read_node_parameters(aws, stack));
  std::vector<StackNode> nodes;
  for (const Json& group : list_in(groups, "AutoScalingGroups")) {
    if (group.is_object()) nodes.push_back(node_of_group(aws, stack, group, parameters));
  }
  std::erase_if(nodes, [](const StackNode& node) { return node.id <= 0; });
  std::ranges::sort(nodes, {}, &StackNode::id);
  return nodes;
}

Answer<std::string> read_wanted_settings(const AwsCli& aws, const StackDescription& stack) {
  CLI_LET(text, wanted_field(aws, stack, "Value"));
  const std::size_t start = text.find("\n\n");
  if (start == std::string::npos) return std::string();
  return std::string(absl::StripAsciiWhitespace(text.substr(start)));
}

Answer<std::string> send_node_request(const AwsCli& aws, const std::string& name,
                                      const std::string& arguments) {
  std::string token = std::to_string(wall_now().value());
  CLI_TRY(aws.call({"ssm", "put-parameter", "--name", name, "--type", "String", "--overwrite",
                    "--value", arguments.empty() ? token : token + " " + arguments}));
  return token;
}

std::vector<std::string> boot_step_lines(const AwsCli& aws, const std::string& instance) {
  const auto response =
      aws.call({"ec2", "get-console-output", "--latest", "--instance-id", instance});
  const std::string log = response ? text_in(*response, "Output") : "";
  std::vector<std::string> lines;
  for (const auto line : absl::StrSplit(log, '\n')) {
    if (const auto begin = line.find("millrace: "); begin != std::string::npos)
      lines.emplace_back(absl::StripAsciiWhitespace(line.substr(begin)));
  }
  return lines;
}

}  // namespace millrace::cli
