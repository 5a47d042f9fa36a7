#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>

#include "cli/aws/leftovers.h"
#include "cli/aws/stack_progress.h"
#include "cli/aws/stack_request.h"
#include "cli/aws/stack_settings.h"
#include "cli/aws/stack_template.h"
#include "cli/commands/commands.h"
#include "cli/context.h"

namespace millrace::cli {
namespace {

Answer<StackRequest> stack_request_of(const Invocation& invocation) {
  CLI_LET(name, stack_name_of(invocation));
  StackRequest request{.name = name, .package = invocation.text_or("--package", "")};
  for (const auto& [key, value] : invocation.pairs("--set")) request.parameters[key] = value;
  std::erase_if(request.parameters, [](const auto& each) { return each.second.empty(); });
  const bool has_vpc = request.parameters.contains("VpcId");
  request.template_text =
      stack_template(static_cast<int>(invocation.integer("--nodes-per-az").value_or(1)),
                     has_vpc ? VpcKind::kExisting : VpcKind::kNew);
  CLI_TRY(check_parameter_names(invocation, parameter_names(request.template_text)));
  for (const char* key : {"SubnetA", "SubnetB", "SubnetC", "ZoneA", "ZoneB", "ZoneC",
                          "ClientSecurityGroupId", "MonitoringSecurityGroupId"}) {
    if (has_vpc && !request.parameters.contains(key))
      return problem(usage_problem(key,
                                   fmt::format("a VPC that exists needs --set {}=... too", key),
                                   "docs/operations/aws.md lists the parameters"));
  }
  if (request.package.ends_with("_arm64.deb"))
    request.parameters.emplace("InstanceType", "m7g.large");
  CLI_TRY(check_package(request));
  CLI_TRY(check_package_fits(request.package, request.parameters));
  CLI_TRY(apply_setting_options(invocation, request.parameters));
  return request;
}

/// This command resets omitted parameters, so it must not update a cluster that has been in use.
Answer<void> check_creation_failed(const AwsCli& aws, const std::string& name,
                                   const StackDescription& stack) {
  if (!stack.is_millrace)
    return problem({ExitCode::kFailed, "STACK_EXISTS", name,
                    fmt::format("the stack {} exists, and is not a Millrace stack", name),
                    "choose another name"});
  if (stack.status == "CREATE_FAILED" || stack.status == "UPDATE_FAILED") {
    CLI_LET(resources, resources_of_stack(aws, stack.id));
    const auto is_node_3_created = [](const StackResource& each) {
      return each.logical_id == "Node3" && each.status != "CREATE_FAILED";
    };
    if (std::ranges::none_of(resources, is_node_3_created)) return {};
  }
  std::string hint = "choose another name; millrace aws update changes a stack";
  if (stack.status.ends_with("_IN_PROGRESS")) hint = "wait until that operation has ended";
  if (stack.status.starts_with("ROLLBACK_") || stack.status == "DELETE_FAILED")
    hint = fmt::format("delete it first: aws cloudformation delete-stack --stack-name {}{}", name,
                       aws.flags_text());
  return problem({ExitCode::kFailed, "STACK_EXISTS", name,
                  fmt::format("the stack {} exists, with the status {}", name, stack.status),
                  hint});
}

/// The values cannot change later, and by then it is too late to say so.
void warn_of_twin_stacks(const AwsCli& aws, const StackRequest& request, std::ostream& err) {
  if (request.parameters.contains("DomainName")) return;
  for (StackDescription& other :
       describe_all_stacks(aws).value_or(std::vector<StackDescription>())) {
    if (!other.is_millrace || other.name == request.name ||
        other.parameters["DomainName"] != "millrace.internal")
      continue;
    err << fmt::format(
        "warning: the stack {0} has the same DomainName, so no client or mirror can ever reach "
        "both; for that, create this one with --set DomainName={1}.internal{2}\n",
        other.name, absl::AsciiStrToLower(request.name),
        request.parameters.contains("VpcId") ? "" : " and another VpcCidr");
    return;
  }
}

/// Without a rollback, a failed node keeps its console log, and an update can correct the stack.
Answer<std::string> start_operation(const AwsCli& aws, const char* operation,
                                    const StackRequest& request,
                                    const AwsCli::Words& template_flag) {
  Json parameters = Json::array();
  for (const auto& [key, value] : request.parameters)
    parameters.push_back({{"ParameterKey", key}, {"ParameterValue", value}});
  CLI_LET(response, aws.call({"cloudformation", operation, "--stack-name", request.name,
                              template_flag.at(0), template_flag.at(1), "--parameters",
                              parameters.dump(-1, ' ', false, Json::error_handler_t::replace),
                              "--capabilities", "CAPABILITY_IAM", "--disable-rollback"}));
  return text_in(response, "StackId");
}

Outcome created_outcome(const AwsCli& aws, StackDescription& stack) {
  Outcome outcome;
  outcome.items.push_back({{"stack", stack.name},
                           {"bootstrap_servers", stack.outputs["BootstrapServers"]},
                           {"outputs", stack.outputs}});
  if (const auto left = find_leftovers(aws, stack.name); left && !left->items.empty()) {
    outcome.notes.push_back(
        fmt::format("warning: this cluster does not use {} of the volumes that earlier stacks of "
                    "this name have left; "
                    "millrace aws purge {}{} --dry-run lists them",
                    left->items.size(), stack.name, aws.flags_text()));
  }
  outcome.notes.push_back(
      fmt::format("nodes 1 to 3 are ready; for a shell on a node: millrace aws shell {}{}",
                  stack.name, aws.flags_text()));
  return outcome;
}

Answer<Outcome> create_stack(Context& context) {
  CLI_LET(request, stack_request_of(context.invocation()));
  const AwsCli aws(context.invocation());
  std::ostream& err = context.io().err;
  StackProgress progress(aws, err);
  CLI_LET(earlier, describe_stack(aws, request.name));
  if (earlier) {
    CLI_TRY(check_creation_failed(aws, request.name, *earlier));
    CLI_TRY(progress.skip_events(earlier->id));
  }
  if (!request.uploads_package()) CLI_TRY(check_package_in_s3(aws, request.package, err));
  CLI_TRY(check_existing_bucket(aws, request, err));
  warn_of_twin_stacks(aws, request, err);
  CLI_LET(sources, upload_sources(aws, request, err));
  request.parameters["PackageUrl"] = sources.package_url;
  CLI_LET(id, start_operation(aws, earlier ? "update-stack" : "create-stack", request,
                              sources.template_flag));
  err << fmt::format(
             "creating the stack {}, one node after the other; the creation continues if you stop "
             "this command\n",
             request.name)
      << std::flush;
  CLI_LET(stack, progress.wait(id));
  if (stack.status != "CREATE_COMPLETE" && stack.status != "UPDATE_COMPLETE") {
    return problem(
        {ExitCode::kFailed, "STACK_FAILED", request.name,
         fmt::format("the stack {} has the status {}; {}", request.name, stack.status,
                     fmt::join(progress.failures(request.name), "; ")),
         fmt::format(
             "correct the cause and repeat this command. To give up, or to change the network, the "
             "zones or DomainName, delete the stack, which costs money meanwhile: "
             "aws cloudformation delete-stack --stack-name {}{}",
             request.name, aws.flags_text())});
  }
  CLI_TRY(apply_termination_protection(aws, context.invocation(), stack.id));
  return created_outcome(aws, stack);
}

}  // namespace

Command aws_create_command() {
  return {
      .path = "aws create",
      .summary = "Create a cluster in three AWS zones",
      .details =
          "Uploads the package, creates a stack from the template of millrace aws template, and "
          "waits until the cluster is ready. The stack gets a VPC of its own, unless VpcId is set. "
          "If the creation fails, repeat the whole command with your correction. It runs the aws "
          "command, with its credentials; docs/operations/aws.md lists parameters, permissions and "
          "costs.",
      .argument = stack_argument(),
      .options = AwsCli::options(
          {{.names = "--package",
            .value = "FILE",
            .text = "the Debian package of this release, or its s3:// URL; one for arm64 gets "
                    "instances of m7g.large",
            .required = true},
           nodes_per_zone_option(),
           stack_parameter_option(),
           stack_setting_option(),
           termination_protection_option()}),
      .shape = {.fields = {{"stack", FieldType::kString, "name of the stack"},
                           {"bootstrap_servers", FieldType::kString, "for clients in the VPC"},
                           {"outputs", FieldType::kMap, "all outputs of the stack"}},
                .columns = {{"STACK", "stack"}, {"BOOTSTRAP_SERVERS", "bootstrap_servers"}},
                .name = "stack"},
      .examples = {{"millrace aws create trial --package millrace.deb", "three nodes in a new VPC"},
                   {"millrace aws create events --package millrace.deb --set VolumeGiB=2000",
                    "with larger volumes"}},
      .answer = or_failed<create_stack>,
  };
}

}  // namespace millrace::cli
