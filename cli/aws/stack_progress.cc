#include "cli/aws/stack_progress.h"

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <ostream>
#include <thread>

#include "cli/aws/stack_nodes.h"

namespace millrace::cli {
namespace {

constexpr std::chrono::seconds kStackPollInterval{10};
/// Consecutive failures. One request that is throttled or lost does not end the wait.
constexpr int kFailedPollsMax = 6;
constexpr const char* kNoSuchStack = "NO_SUCH_STACK";

/// The last line of the boot step in the console log of a resource such as "Node2"; "" where there
/// is none.
std::string boot_step_line(const AwsCli& aws, const std::string& stack_name,
                           const std::string& resource) {
  int node = 0;
  if (!resource.starts_with("Node") || !absl::SimpleAtoi(resource.substr(4), &node)) return "";
  const auto instance = running_instance(aws, stack_name, node).value_or(std::nullopt);
  if (!instance) return "";
  const std::vector<std::string> lines = boot_step_lines(aws, *instance);
  return lines.empty() ? "" : lines.back();
}

}  // namespace

Answer<std::vector<Json>> StackProgress::new_events(const std::string& stack_id) {
  CLI_LET(response,
          aws_.call({"cloudformation", "describe-stack-events", "--stack-name", stack_id}));
  auto events = list_in(response, "StackEvents");
  std::erase_if(events, [&](const Json& event) {
    return !seen_event_ids_.insert(text_in(event, "EventId")).second;
  });
  std::ranges::reverse(events);
  return events;
}

Answer<void> StackProgress::skip_events(const std::string& stack_id) {
  CLI_TRY(new_events(stack_id));
  return {};
}

Answer<StackDescription> StackProgress::poll(const std::string& stack_id) {
  // Read the status before the events, so that the events of a finished operation are complete.
  CLI_LET(stack, describe_stack(aws_, stack_id));
  if (!stack)
    return problem({ExitCode::kFailed, kNoSuchStack, stack_id, "the stack no longer exists", ""});
  CLI_LET(events, new_events(stack_id));
  for (const auto& event : events) {
    const auto resource = text_in(event, "LogicalResourceId");
    const auto status = text_in(event, "ResourceStatus");
    const auto type = text_in(event, "ResourceType");
    const auto reason = text_in(event, "ResourceStatusReason");
    if (status.ends_with("_FAILED") && (type != "AWS::CloudFormation::Stack" || failures_.empty()))
      failures_.emplace_back(resource, reason);
    if (type == "AWS::AutoScaling::AutoScalingGroup" && reason.empty())
      progress_ << fmt::format("{} {}\n", resource, status) << std::flush;
  }
  return std::move(*stack);
}

Answer<StackDescription> StackProgress::wait(const std::string& stack_id) {
  for (int failed_polls = 0;; std::this_thread::sleep_for(kStackPollInterval)) {
    auto stack = poll(stack_id);
    if (stack && !stack->status.ends_with("_IN_PROGRESS")) return stack;
    if (!stack && stack.error().code == kNoSuchStack) return stack;
    failed_polls = stack ? 0 : failed_polls + 1;
    if (failed_polls == kFailedPollsMax) {
      stack.error().hint =
          "the operation goes on; aws cloudformation describe-stack-events shows how far it is";
      return stack;
    }
  }
}

std::vector<std::string> StackProgress::failures(const std::string& stack_name) const {
  std::vector<std::string> lines;
  for (const auto& [resource, reason] : failures_) {
    lines.push_back(fmt::format("{}: {}", resource, reason));
    if (const auto line = boot_step_line(aws_, stack_name, resource); !line.empty())
      lines.push_back("its console log ends with: " + line);
  }
  return lines;
}

}  // namespace millrace::cli
