#include "cli/aws/node_progress.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>
#include <thread>

#include "base/duration_text.h"
#include "cli/text/duration.h"

namespace millrace::cli {
namespace {

constexpr std::chrono::milliseconds kFirstNodePollPause{500};
constexpr std::chrono::milliseconds kNodePollPauseMax{10'000};
/// In a row. One request that is throttled or lost does not end the wait.
constexpr int kFailedNodePollsMax = 6;
constexpr const char* kWorkHasFailed = "WORK_FAILED";

std::string activity_line(const StackNode& node) {
  return fmt::format("node {}: {}", node.id, node.activity);
}

Json report_field(const StackNode& node, const char* name) {
  const std::string text = text_in(node.report, name);
  return text.empty() ? Json() : Json(text);
}

const char* name_of_state(StackNode::State state) {
  if (state == StackNode::State::kDone) return "current";
  return state == StackNode::State::kWorking ? "working" : "failed";
}

}  // namespace

Option NodeProgress::option() {
  return {.names = "--stall-timeout",
          .value = "DURATION",
          .text = "stop waiting when nothing has changed for this long; the nodes go on",
          .kind = ValueKind::kDuration,
          .fallback = "30m"};
}

Shape NodeProgress::shape() {
  const auto text = [](const char* name, const char* description) {
    return Field{name, FieldType::kString, description, true};
  };
  return {.fields = {{"node_id", FieldType::kInteger, "id of the node"},
                     {"zone", FieldType::kString, "its availability zone"},
                     text("instance", "its instance; null while it has none"),
                     text("instance_type", "like the next five, as the instance reports it"),
                     text("release", "of Millrace"),
                     text("image_date", "when its image was made"),
                     text("certificate_expires", "the day on which its certificate expires"),
                     text("scheduled_event", "what EC2 plans for the instance, and when"),
                     text("deferred", "work that waits for the maintenance window"),
                     {"state", FieldType::kString, "current, working or failed"},
                     text("activity", "what it does, waits for, or has failed at")},
          .columns = {{"NODE", "node_id"},
                      {"ZONE", "zone", true},
                      {"INSTANCE", "instance"},
                      {"TYPE", "instance_type"},
                      {"RELEASE", "release"},
                      {"IMAGE", "image_date"},
                      {"CERTIFICATE", "certificate_expires"},
                      {"STATE", "state"},
                      {"EVENT", "scheduled_event"},
                      {"DEFERRED", "deferred"},
                      {"ACTIVITY", "activity"}},
          .name = "node_id"};
}

Outcome NodeProgress::outcome_of(const std::vector<StackNode>& nodes) {
  Outcome outcome;
  for (const StackNode& node : nodes) {
    Json item{{"node_id", node.id},
              {"zone", node.zone},
              {"instance", node.instance.empty() ? Json() : Json(node.instance)}};
    for (const char* name : {"instance_type", "release", "image_date", "certificate_expires",
                             "scheduled_event", "deferred"})
      item[name] = report_field(node, name);
    item["state"] = name_of_state(node.state);
    item["activity"] = node.activity.empty() ? Json() : Json(node.activity);
    outcome.items.push_back(std::move(item));
    if (node.state == StackNode::State::kFailed)
      outcome.errors.push_back(
          {ExitCode::kFailed, "NODE_FAILED", std::to_string(node.id), activity_line(node),
           fmt::format("no other node stops while this one is down. Correct the value, or go back "
                       "to the old one, with millrace aws update; millrace aws logs --node {} "
                       "--boot shows more",
                       node.id)});
  }
  return outcome;
}

Answer<bool> NodeProgress::check_once(const Check& check, Lines& lines) {
  CLI_LET(stack, named_stack(aws_, context_.invocation()));
  CLI_LET(nodes, read_stack_nodes(aws_, stack));
  nodes_ = std::move(nodes);
  return check(stack, lines);
}

Answer<void> NodeProgress::poll(const Check& check) {
  CLI_LET(stall_max, parse_duration(context_.invocation().text_or("--stall-timeout", "30m"),
                                    "--stall-timeout"));
  Lines shown;
  auto changed_at = std::chrono::steady_clock::now();
  int failed_polls = 0;
  for (auto pause = kFirstNodePollPause;; pause = std::min(pause * 5 / 4, kNodePollPauseMax)) {
    Lines lines;
    const Answer<bool> is_over = check_once(check, lines);
    if (is_over && *is_over) return {};
    failed_polls = is_over ? 0 : failed_polls + 1;
    if (failed_polls == kFailedNodePollsMax || (!is_over && is_over.error().code == kWorkHasFailed))
      return problem(is_over.error());
    if (is_over && lines != shown) {
      for (const std::string& line : lines) {
        if (std::ranges::count(shown, line) == 0) context_.io().err << line << '\n' << std::flush;
      }
      shown = std::move(lines);
      changed_at = std::chrono::steady_clock::now();
    } else if (std::chrono::steady_clock::now() - changed_at >= stall_max) {
      return problem({ExitCode::kTimedOut, "TIMED_OUT", "",
                      fmt::format("nothing has changed for {}: {}", duration_text(stall_max),
                                  fmt::join(shown, "; ")),
                      "the nodes go on when they can, and millrace aws status --wait waits again; "
                      "see \"An update fails\" in docs/operations/aws.md"});
    }
    std::this_thread::sleep_for(pause);
  }
}

Answer<std::vector<StackNode>> NodeProgress::wait_for_nodes() {
  CLI_TRY(poll([this](const StackDescription& stack, Lines& lines) -> Answer<bool> {
    const std::string status = fmt::format("the stack has the status {}", stack.status);
    if (stack.status.ends_with("_IN_PROGRESS")) {
      lines.push_back(status);
      return false;
    }
    if (stack.status.ends_with("_FAILED") || stack.status == "ROLLBACK_COMPLETE")
      return problem({ExitCode::kFailed, kWorkHasFailed, stack.name, status,
                      "the nodes take no change until an update succeeds; aws cloudformation "
                      "describe-stack-events has the cause"});
    for (const StackNode& node : nodes_) {
      if (node.state != StackNode::State::kDone) lines.push_back(activity_line(node));
    }
    return lines.empty() ||
           std::ranges::count(nodes_, StackNode::State::kFailed, &StackNode::state) > 0;
  }));
  return nodes_;
}

Answer<void> NodeProgress::wait_for_resize(const std::string& token) {
  return poll([&](const StackDescription& /*stack*/, Lines& lines) -> Answer<bool> {
    const Json resize = nodes_.empty() ? Json() : nodes_.front().report.value("resize", Json());
    if (text_in(resize, "token") != token) {
      lines.emplace_back("node 1 has not seen the request yet");
      return false;
    }
    if (resize.contains("problem"))
      return problem({ExitCode::kFailed, kWorkHasFailed, "", text_in(resize, "problem"),
                      "correct that, and repeat the command"});
    lines.push_back(text_in(resize, "activity"));
    return lines.front().empty();
  });
}

}  // namespace millrace::cli
