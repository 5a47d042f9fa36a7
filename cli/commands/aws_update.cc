#include <absl/strings/numbers.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>
#include <set>

#include "cli/aws/machine_checks.h"
#include "cli/aws/node_progress.h"
#include "cli/aws/stack_progress.h"
#include "cli/aws/stack_request.h"
#include "cli/aws/stack_settings.h"
#include "cli/aws/stack_template.h"
#include "cli/capacity/plan.h"
#include "cli/commands/commands.h"

namespace millrace::cli {
namespace {

constexpr const char* kResetParameters = "ResetParameters";

struct StackUpdate {
  StackDescription stack;
  std::vector<StackNode> nodes;
  int node_count = 0;                       // afterwards
  StackRequest request{};                   // with all parameters that the stack will have
  std::vector<std::string> changed_keys{};  // of those

  [[nodiscard]] int nodes_now() const { return nodes.empty() ? 0 : nodes.back().id; }
  /// Without a rollback, so the stack shows values that its nodes may not have.
  [[nodiscard]] bool has_failed() const { return stack.status == "UPDATE_FAILED"; }
  [[nodiscard]] bool changes(const std::string& key) const {
    return std::ranges::count(changed_keys, key) > 0;
  }
  [[nodiscard]] bool shrinks() const { return node_count < nodes_now(); }
  [[nodiscard]] std::string removed_nodes() const {
    std::vector<int> ids;
    for (int id = node_count + 1; id <= nodes_now(); ++id) ids.push_back(id);
    return fmt::format("{}", fmt::join(ids, " "));
  }
};

Problem cannot_update(const StackDescription& stack, const std::string& why, std::string hint) {
  return {ExitCode::kFailed, "CANNOT_UPDATE", stack.name,
          fmt::format("the stack {} {}", stack.name, why), std::move(hint)};
}

Answer<void> check_can_update(const Invocation& invocation, const StackUpdate& update) {
  const StackDescription& stack = update.stack;
  const std::string status = "has the status " + stack.status;
  if (stack.status.ends_with("_IN_PROGRESS"))
    return problem(cannot_update(
        stack, status, "another operation runs; millrace aws status --wait waits for it"));
  if (stack.status == "UPDATE_ROLLBACK_FAILED")
    return problem(cannot_update(stack, status, "run aws cloudformation continue-update-rollback"));
  if (update.nodes_now() < kZones ||
      (!stack.status.starts_with("UPDATE_") && stack.status != "CREATE_COMPLETE"))
    return problem(cannot_update(stack, status, "millrace aws create corrects a failed creation"));
  if (!stack.takes_turns() && (!invocation.has("--package") || update.shrinks()))
    return problem(cannot_update(stack, "has a template of 0.4.0 or older",
                                 "first upgrade it with --package, and keep its number of nodes"));
  return {};
}

/// The stack keeps its template, unless its release or its number of nodes changes. After a failed
/// update, the stack may have a template that the guard has refused.
Answer<std::vector<std::string>> choose_template(const Invocation& invocation,
                                                 StackUpdate& update) {
  std::vector<std::string> names;
  for (const auto& [name, value] : update.stack.parameters) names.push_back(name);
  if (!invocation.has("--package") && update.node_count == update.nodes_now() &&
      !update.has_failed())
    return names;
  const VpcKind vpc =
      update.stack.parameters.contains("VpcCidr") ? VpcKind::kNew : VpcKind::kExisting;
  const auto known = parameter_names(stack_template(1, vpc));
  for (const std::string& name : names) {
    // Each node has the parameters of node 1.
    const std::string stem = name.substr(0, name.find_last_not_of("0123456789") + 1);
    if (std::ranges::count(known, stem == name ? name : stem + "1") == 0)
      return problem(cannot_update(
          update.stack, "has the parameter " + name + ", which this program does not know",
          "use the millrace command of the stack's release, or a newer one"));
  }
  update.request.template_text = stack_template(update.node_count / kZones, vpc);
  return parameter_names(update.request.template_text);
}

Answer<void> choose_parameters(const AwsCli& aws, const Invocation& invocation,
                               const std::vector<std::string>& names, StackUpdate& update) {
  CLI_TRY(check_parameter_names(invocation, names));
  StackParameters& parameters = update.request.parameters;
  parameters = update.stack.parameters;
  std::erase_if(parameters, [&](const auto& each) {
    return each.first == kResetParameters || std::ranges::count(names, each.first) == 0;
  });
  // The guard may have refused an update that omitted them.
  if (update.has_failed() && update.stack.takes_turns() && parameters["Settings"].empty()) {
    CLI_LET(settings, read_wanted_settings(aws, update.stack));
    parameters["Settings"] = settings;
  }
  std::set<std::string> named;
  if (invocation.has("--unset-setting")) named.insert("Settings");
  for (const auto& [key, value] : invocation.pairs("--set")) {
    parameters[key] = value;
    named.insert(key);
  }
  if (const auto image = invocation.text("--image")) {
    CLI_LET(id, *image == "latest" ? latest_image(aws, parameters["InstanceType"]) : *image);
    parameters["ImageId"] = id;
  }
  if (const auto package = invocation.text("--package")) parameters["PackageUrl"] = *package;
  CLI_TRY(apply_setting_options(invocation, parameters));
  for (const auto& [key, value] : parameters) {
    // After a refused update, the stack shows values that its nodes do not have.
    const auto before = update.stack.parameters.find(key);
    if (named.contains(key) || before == update.stack.parameters.end() || before->second != value)
      update.changed_keys.push_back(key);
  }
  update.request.package = parameters["PackageUrl"];
  return {};
}

/// The template's guard refuses these too, but only in a real update.
Answer<void> check_fixed_parameters(const StackUpdate& update) {
  StackParameters before = update.stack.parameters;
  StackParameters after = update.request.parameters;
  for (const char* key : {"DomainName", "VpcCidr", "VpcId", "ZoneA", "ZoneB", "ZoneC"}) {
    if (before[key] != after[key])
      return problem(usage_problem(key, fmt::format("{} cannot change", key),
                                   "create another stack, and mirror the cluster"));
  }
  int size_before = 0;
  int size_after = 0;
  if (absl::SimpleAtoi(before["VolumeGiB"], &size_before) &&
      absl::SimpleAtoi(after["VolumeGiB"], &size_after) && size_after < size_before)
    return problem(
        usage_problem("VolumeGiB", fmt::format("volumes cannot shrink from {} GiB", size_before)));
  return {};
}

Answer<StackUpdate> plan_update(const AwsCli& aws, Context& context) {
  const Invocation& invocation = context.invocation();
  CLI_LET(stack, named_stack(aws, invocation));
  CLI_LET(nodes, read_stack_nodes(aws, stack));
  StackUpdate update{stack, std::move(nodes)};
  update.request.name = stack.name;
  update.node_count =
      kZones * static_cast<int>(invocation.integer("--nodes-per-az")
                                    .value_or((update.nodes_now() + kZones - 1) / kZones));
  CLI_TRY(check_can_update(invocation, update));
  CLI_LET(names, choose_template(invocation, update));
  CLI_TRY(choose_parameters(aws, invocation, names, update));
  const StackRequest& request = update.request;
  std::ostream& err = context.io().err;
  if (invocation.has("--package")) CLI_TRY(check_package(request));
  if (!request.uploads_package()) CLI_TRY(check_package_in_s3(aws, request.package, err));
  if (update.changes("ExistingBucket") && !request.parameters.at("ExistingBucket").empty())
    CLI_TRY(check_existing_bucket(aws, request, err));
  std::vector<StackNode> remaining = update.nodes;
  std::erase_if(remaining, [&](const StackNode& node) { return node.id > update.node_count; });
  // After a failed update, the nodes may not run the stack's package.
  const bool is_settled = std::ranges::all_of(
      update.nodes, [](const StackNode& node) { return node.state == StackNode::State::kDone; });
  if (is_settled && !update.has_failed()) CLI_TRY(check_fixed_parameters(update));
  CLI_TRY(check_machines(aws, request.parameters, remaining,
                         is_settled ? stack.parameters["PackageUrl"] : ""));
  return update;
}

std::string_view effect_of(std::string_view key) {
  for (const char* start : {"PackageUrl", "ImageId", "InstanceType", "Existing", "Role"}) {
    if (key.starts_with(start)) return " (replaces instances)";
  }
  return key == "Settings" ? " (restarts nodes)" : "";
}

void print_changes(const StackUpdate& update, std::ostream& err) {
  StackParameters before = update.stack.parameters;
  StackParameters after = update.request.parameters;
  for (const std::string& key : update.changed_keys) {
    err << fmt::format("{}: '{}' -> '{}'{}\n", key, before[key], after[key],
                       before[key] == after[key] ? "" : effect_of(key));
    for (int id = 1; id <= update.node_count; ++id) {
      if (const std::string own = key + std::to_string(id); !after[own].empty())
        err << fmt::format("warning: node {} keeps '{}'; --set {}= clears that\n", id, after[own],
                           own);
    }
  }
  if (update.node_count != update.nodes_now())
    err << fmt::format("nodes: {} -> {}{}\n", update.nodes_now(), update.node_count,
                       update.shrinks() ? ", after draining " + update.removed_nodes() : "");
  if (!update.stack.takes_turns())
    err << "warning: nodes of 0.4.0 and older take no turns, so nothing checks the cluster before "
           "the first one is replaced; run millrace cluster health first\n";
}

/// The template's guard refuses a return to a default unless ResetParameters names it.
std::string parameters_argument(const StackUpdate& update) {
  Json list = Json::array();
  for (const auto& [key, value] : update.request.parameters) {
    if (key == kResetParameters) continue;
    list.push_back(update.changes(key) ? Json{{"ParameterKey", key}, {"ParameterValue", value}}
                                       : Json{{"ParameterKey", key}, {"UsePreviousValue", true}});
  }
  // The list stays with the stack, where it would let `deploy` clear a volume or a bucket.
  std::vector<std::string> resets = update.changed_keys;
  std::erase_if(resets, [&](const std::string& key) {
    return key.starts_with("Existing") && !update.request.parameters.at(key).empty();
  });
  if (update.changes(kResetParameters))
    resets.push_back(update.request.parameters.at(kResetParameters));
  list.push_back({{"ParameterKey", kResetParameters},
                  {"ParameterValue", fmt::format("{}", fmt::join(resets, ","))}});
  return list.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Answer<void> update_stack(const AwsCli& aws, const StackUpdate& update,
                          const AwsCli::Words& template_flag, std::ostream& err) {
  const StackDescription& stack = update.stack;
  AwsCli::Words words{"cloudformation", "update-stack", "--stack-name", stack.name};
  words.insert(words.end(), template_flag.begin(), template_flag.end());
  words.insert(words.end(),
               {"--parameters", parameters_argument(update), "--capabilities", "CAPABILITY_IAM"});
  // CloudFormation requires it after a failure. A rollback to a template of 0.4.0 would replace all
  // instances, and EBS may refuse to take back a change of a volume.
  if (update.has_failed() || !stack.takes_turns() || update.changes("VolumeGiB") ||
      update.changes("VolumeMiBps") || update.changes("VolumeIops"))
    words.emplace_back("--disable-rollback");
  StackProgress progress(aws, err);
  CLI_TRY(progress.skip_events(stack.id));
  if (const auto started = aws.call(std::move(words)); !started) {
    if (started.error().message.find("No updates are to be performed") != std::string::npos)
      return {};
    return problem(started.error());
  }
  err << "updating the stack; the update continues if you stop this command\n" << std::flush;
  CLI_LET(updated, progress.wait(stack.id));
  if (updated.status == "UPDATE_COMPLETE") return {};
  return problem({ExitCode::kFailed, "STACK_FAILED", stack.name,
                  fmt::format("the stack {} has the status {}; {}", stack.name, updated.status,
                              fmt::join(progress.failures(stack.name), "; ")),
                  "the nodes are unchanged; correct the cause and repeat this command"});
}

Answer<Outcome> run_update(Context& context) {
  const AwsCli aws(context.invocation());
  std::ostream& err = context.io().err;
  CLI_LET(update, plan_update(aws, context));
  print_changes(update, err);
  if (context.invocation().has("--dry-run")) {
    Outcome outcome{.items = NodeProgress::outcome_of(update.nodes).items};
    outcome.notes.emplace_back(
        "the checks have passed, and nothing was changed; CloudFormation checks the format of each "
        "value at the update");
    return outcome;
  }
  CLI_TRY(apply_termination_protection(aws, context.invocation(), update.stack.id));
  CLI_LET(sources, upload_sources(aws, update.request, err));
  update.request.parameters["PackageUrl"] = sources.package_url;
  NodeProgress progress(aws, context);
  const std::string resize = update.stack.parameter_path("resize");
  if (update.shrinks()) {
    CLI_LET(drain, send_node_request(aws, resize, "drain " + update.removed_nodes()));
    CLI_TRY(progress.wait_for_resize(drain));
  }
  // Node 1 carries out the request when the stack is updated, even if this command is stopped.
  std::optional<std::string> token;
  if (update.node_count != update.nodes_now()) {
    CLI_LET(sent,
            send_node_request(aws, resize,
                              update.shrinks() ? "remove " + update.removed_nodes()
                                               : fmt::format("rebalance {}", update.node_count)));
    token = sent;
  }
  CLI_TRY(update_stack(aws, update, sources.template_flag, err));
  if (context.invocation().has("--no-wait"))
    return Outcome{
        .notes = {"the nodes take their turns; millrace aws status --wait follows them"}};
  CLI_LET(nodes, progress.wait_for_nodes());
  Outcome outcome = NodeProgress::outcome_of(nodes);
  if (token && outcome.errors.empty()) {
    CLI_TRY(progress.wait_for_resize(*token));
    outcome.notes.push_back(update.shrinks()
                                ? "millrace aws purge deletes the volumes of the removed nodes"
                                : "the rebalancing has begun; millrace partition moves shows it");
  }
  return outcome;
}

}  // namespace

Command aws_update_command() {
  const auto flag = [](const char* name, const char* text) {
    return Option{.names = name, .text = text, .kind = ValueKind::kFlag};
  };
  Option node_count = nodes_per_zone_option();
  node_count.fallback.clear();
  node_count.text += "; removed nodes are drained first, and added ones get replicas";
  return {
      .path = "aws update",
      .summary = "Change the package, machines or settings of a cluster in AWS",
      .details =
          "Keeps all that it does not name. It checks the package, the processor, the zones and "
          "the settings, updates the stack, and waits while the nodes take turns. If one does not "
          "come back, no other one stops, and the command fails with the cause.",
      .argument = stack_argument(),
      .options = AwsCli::options(
          {{.names = "--package",
            .value = "FILE",
            .text = "a Debian package, or its s3:// URL; the stack gets this program's template"},
           {.names = "--image",
            .value = "ID",
            .text = "an image, or latest for Debian 13's newest"},
           stack_parameter_option(),
           stack_setting_option(),
           {.names = "--unset-setting",
            .value = "NAME",
            .text = "remove a line of --setting",
            .repeatable = true},
           std::move(node_count),
           termination_protection_option(),
           flag("--dry-run", "check and show the changes, change nothing"),
           flag("--no-wait", "return when the stack is updated"),
           NodeProgress::option()}),
      .shape = NodeProgress::shape(),
      .examples = {{"millrace aws update events --package millrace.deb", "upgrade"},
                   {"millrace aws update events --setting transaction.max.timeout.ms=1h",
                    "restart the nodes with a setting"},
                   {"millrace aws update events --set InstanceType=m7i.xlarge --image latest",
                    "new machines"}},
      .answer = or_failed<run_update>,
  };
}

}  // namespace millrace::cli
