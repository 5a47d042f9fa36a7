#include "cli/aws/stack.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

namespace millrace::cli {
namespace {

constexpr std::size_t kStackNameLengthMax = 128;

StackDescription stack_description_of(const Json& json) {
  StackDescription stack{.id = text_in(json, "StackId"),
                         .name = text_in(json, "StackName"),
                         .status = text_in(json, "StackStatus"),
                         .is_millrace = text_in(json, "Description").starts_with("Millrace")};
  for (const auto& each : list_in(json, "Parameters"))
    stack.parameters[text_in(each, "ParameterKey")] = text_in(each, "ParameterValue");
  for (const auto& each : list_in(json, "Outputs"))
    stack.outputs[text_in(each, "OutputKey")] = text_in(each, "OutputValue");
  stack.changed_at =
      text_in(json, json.contains("LastUpdatedTime") ? "LastUpdatedTime" : "CreationTime");
  return stack;
}

}  // namespace

Argument stack_argument() {
  return {.name = "STACK", .text = "name of the CloudFormation stack", .min = 1, .max = 1};
}

Answer<std::string> stack_name_of(const Invocation& invocation) {
  const std::string& name = invocation.arguments().at(0);
  const auto is_allowed = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '-'; };
  if (!name.empty() && name.size() <= kStackNameLengthMax &&
      absl::ascii_isalpha(static_cast<unsigned char>(name[0])) &&
      std::ranges::all_of(name, is_allowed))
    return name;
  return problem(usage_problem(
      name, fmt::format("'{}' is not a valid name of a stack", name),
      fmt::format("a name begins with a letter, and has up to {} letters, digits and hyphens",
                  kStackNameLengthMax)));
}

Answer<std::optional<StackDescription>> describe_stack(const AwsCli& aws,
                                                       const std::string& name_or_id) {
  CLI_LET(response, aws.find({"cloudformation", "describe-stacks", "--stack-name", name_or_id},
                             "ValidationError"));
  const auto stacks = list_in(response.value_or(Json()), "Stacks");
  if (stacks.empty()) return std::optional<StackDescription>();
  return std::optional(stack_description_of(stacks[0]));
}

Answer<StackDescription> named_stack(const AwsCli& aws, const Invocation& invocation) {
  CLI_LET(name, stack_name_of(invocation));
  CLI_LET(stack, describe_stack(aws, name));
  if (stack && stack->is_millrace) return *std::move(stack);
  return problem({ExitCode::kFailed, "NO_SUCH_STACK", name,
                  fmt::format("there is no Millrace stack {}", name),
                  "check the name and the region; millrace aws create makes one"});
}

Answer<std::vector<StackDescription>> describe_all_stacks(const AwsCli& aws) {
  CLI_LET(response, aws.call({"cloudformation", "describe-stacks"}));
  // "No stack" lets millrace aws purge delete volumes, so AWS must have reported it explicitly.
  if (!response.contains("Stacks"))
    return problem({ExitCode::kFailed, "AWS_FAILED", "",
                    "aws cloudformation describe-stacks printed no list of stacks", ""});
  std::vector<StackDescription> stacks;
  for (const auto& each : list_in(response, "Stacks")) stacks.push_back(stack_description_of(each));
  std::erase_if(stacks, [](const auto& each) { return each.status == "DELETE_COMPLETE"; });
  return stacks;
}

Answer<std::optional<std::string>> running_instance(const AwsCli& aws,
                                                    const std::string& stack_name, long long node) {
  CLI_LET(response, aws.call({"ec2", "describe-instances", "--filters",
                              "Name=tag:millrace:cluster,Values=" + stack_name,
                              fmt::format("Name=tag:millrace:node,Values={}", node),
                              "Name=instance-state-name,Values=running"}));
  for (const auto& reservation : list_in(response, "Reservations")) {
    const auto instances = list_in(reservation, "Instances");
    if (!instances.empty()) return std::optional(text_in(instances[0], "InstanceId"));
  }
  return std::optional<std::string>();
}

Answer<std::vector<StackResource>> resources_of_stack(const AwsCli& aws, const std::string& id) {
  CLI_LET(response, aws.call({"cloudformation", "list-stack-resources", "--stack-name", id}));
  std::vector<StackResource> resources;
  for (const auto& each : list_in(response, "StackResourceSummaries")) {
    resources.push_back({text_in(each, "LogicalResourceId"), text_in(each, "PhysicalResourceId"),
                         text_in(each, "ResourceType"), text_in(each, "ResourceStatus")});
  }
  return resources;
}

Answer<AwsAccount> current_account(const AwsCli& aws) {
  CLI_LET(identity, aws.call({"sts", "get-caller-identity"}));
  CLI_LET(zones, aws.call({"ec2", "describe-availability-zones"}));
  AwsAccount account{.id = text_in(identity, "Account")};
  for (const auto& zone : list_in(zones, "AvailabilityZones"))
    account.region = text_in(zone, "RegionName");
  return account;
}

Answer<PackageBucket> package_bucket(const AwsCli& aws) {
  CLI_LET(account, current_account(aws));
  PackageBucket bucket{fmt::format("millrace-{}-{}", account.id, account.region), account.region};
  // Anybody can guess the name, and the nodes run what the bucket holds.
  auto found = aws.find(
      {"s3api", "head-bucket", "--bucket", bucket.name, "--expected-bucket-owner", account.id},
      "404");
  if (!found && found.error().code == "403") {
    return problem(
        {ExitCode::kFailed, "FOREIGN_BUCKET", bucket.name,
         fmt::format("the bucket {} belongs to another account, or you lack the permission "
                     "s3:ListBucket on it",
                     bucket.name),
         "upload the package to a bucket of your own, and give --package s3://BUCKET/NAME.deb"});
  }
  if (!found) return problem(found.error());
  bucket.exists = found->has_value();
  return bucket;
}

}  // namespace millrace::cli
