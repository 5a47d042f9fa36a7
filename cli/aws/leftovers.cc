#include "cli/aws/leftovers.h"

#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "cli/aws/stack.h"
#include "cli/aws/stack_bucket.h"

namespace millrace::cli {
namespace {

/// A limit of ssm:DeleteParameters.
constexpr std::size_t kParametersPerRequestMax = 10;

using Leftovers = std::vector<Leftover>;

/// "2026-12-01T10:00" of a timestamp in a response.
std::string minute_of(const std::string& timestamp) {
  return timestamp.substr(0, 16);
}

Answer<void> add_resources_in_use(const AwsCli& aws, const StackDescription& stack,
                                  std::set<std::string>& in_use) {
  if (!stack.status.ends_with("_COMPLETE")) {
    return problem(
        {ExitCode::kFailed, "STACK_NOT_STABLE", stack.name,
         fmt::format("the stack {} has the status {}, so it may still need any of its volumes",
                     stack.name, stack.status),
         stack.status.ends_with("_IN_PROGRESS") ? "wait until that has ended"
                                                : "correct the stack, or delete it"});
  }
  CLI_LET(resources, resources_of_stack(aws, stack.id));
  for (const auto& resource : resources) in_use.insert(resource.physical_id);
  return {};
}

Answer<void> add_volumes(const AwsCli& aws, const std::string& name,
                         const std::set<std::string>& in_use, StackLeftovers& found) {
  CLI_LET(response, aws.call({"ec2", "describe-volumes", "--filters",
                              "Name=tag:millrace:cluster,Values=" + name}));
  for (const auto& volume : list_in(response, "Volumes")) {
    const auto id = text_in(volume, "VolumeId");
    if (in_use.contains(id)) found.kept_volumes.insert(id);
    if (in_use.contains(id) || text_in(volume, "State").starts_with("delet")) continue;
    for (const auto& attachment : list_in(volume, "Attachments")) {
      if (text_in(attachment, "State") == "detached") continue;
      return problem({ExitCode::kFailed, "VOLUME_IN_USE", id,
                      fmt::format("the volume {} of {} is attached to {}, so nothing was deleted",
                                  id, name, text_in(attachment, "InstanceId")),
                      "if nobody needs it, detach it first"});
    }
    std::string node = "?";
    for (const auto& tag : list_in(volume, "Tags")) {
      if (text_in(tag, "Key") == "millrace:node") node = text_in(tag, "Value");
    }
    found.items.push_back(
        {"volume",
         id,
         fmt::format("{} GiB of node {} in {}, created {}", text_in(volume, "Size"), node,
                     text_in(volume, "AvailabilityZone"), minute_of(text_in(volume, "CreateTime"))),
         {{"ec2", "delete-volume", "--volume-id", id}}});
  }
  return {};
}

/// Stacks of older releases keep their hosted zone, with the records that the nodes wrote.
Answer<void> add_hosted_zone(const AwsCli& aws, const std::string& id, Leftovers& found) {
  CLI_LET(response, aws.find({"route53", "list-resource-record-sets", "--hosted-zone-id", id},
                             "NoSuchHostedZone"));
  if (!response) return {};
  Leftover zone{"hosted_zone", id, "the names of the nodes", {}};
  Json changes = Json::array();
  for (const auto& record : list_in(*response, "ResourceRecordSets")) {
    const auto name = text_in(record, "Name");
    const auto end = name.find_first_not_of("0123456789", 1);
    if (text_in(record, "Type") == "A" && name.starts_with('b') && end > 1 && end < name.size() &&
        name[end] == '.')
      changes.push_back({{"Action", "DELETE"}, {"ResourceRecordSet", record}});
  }
  if (!changes.empty())
    zone.deletion.push_back({"route53", "change-resource-record-sets", "--hosted-zone-id", id,
                             "--change-batch", Json{{"Changes", changes}}.dump()});
  zone.deletion.push_back({"route53", "delete-hosted-zone", "--id", id});
  found.push_back(std::move(zone));
  return {};
}

Answer<void> add_retained_resource(const AwsCli& aws, const StackResource& resource,
                                   Leftovers& found) {
  const std::string& id = resource.physical_id;
  if (resource.logical_id == "Names") return add_hosted_zone(aws, id, found);
  if (resource.logical_id == "AdminPassword") {
    CLI_LET(secret, aws.find({"secretsmanager", "describe-secret", "--secret-id", id},
                             "ResourceNotFoundException"));
    if (secret && text_in(*secret, "DeletedDate").empty())
      found.push_back(
          {"secret",
           id,
           "the first password of admin, created " + minute_of(text_in(*secret, "CreatedDate")),
           {{"secretsmanager", "delete-secret", "--secret-id", id}}});
  } else if (resource.logical_id == "Authority") {
    CLI_LET(key, aws.find({"kms", "describe-key", "--key-id", id}, "NotFoundException"));
    if (key && text_in(key->value("KeyMetadata", Json()), "KeyState") != "PendingDeletion")
      found.push_back({"key",
                       id,
                       "signed the certificates of the nodes",
                       {{"kms", "schedule-key-deletion", "--key-id", id}}});
  }
  return {};
}

/// A bucket that the user may not list counts as existing.
bool is_bucket_deleted(const AwsCli& aws, const std::string& bucket) {
  const auto response = aws.call({"s3api", "head-bucket", "--bucket", bucket});
  return !response && response.error().code == "404";
}

/// CloudFormation lists a deleted stack for 90 days.
Answer<void> add_retained_resources(const AwsCli& aws, const std::string& name,
                                    const std::set<std::string>& in_use, StackLeftovers& found) {
  CLI_LET(response,
          aws.call({"cloudformation", "list-stacks", "--stack-status-filter", "DELETE_COMPLETE"}));
  for (const auto& stack : list_in(response, "StackSummaries")) {
    if (text_in(stack, "StackName") != name ||
        !text_in(stack, "TemplateDescription").starts_with("Millrace"))
      continue;
    CLI_LET(resources, resources_of_stack(aws, text_in(stack, "StackId")));
    for (const auto& resource : resources) {
      const std::string& id = resource.physical_id;
      if (resource.status != "DELETE_SKIPPED" || id.empty()) continue;
      CLI_TRY(add_retained_resource(aws, resource, found.items));
      if (resource.logical_id == "Bucket" && !in_use.contains(id) && !is_bucket_deleted(aws, id))
        found.kept_buckets.insert(id);
    }
  }
  return {};
}

/// Whether the boot step writes such a parameter, and no stack needs it. Users keep their own below
/// the same path. `name` is relative to that path.
bool is_unused_node_parameter(const std::string& name, const std::set<std::string>& in_use) {
  const std::vector<std::string> parts = absl::StrSplit(name, '/');
  const std::string& kind = parts.front();
  const bool is_numbered =
      kind == "empty" || kind == "restart" || kind == "status" || kind == "turns";
  if (parts.size() != (is_numbered ? 3U : 2U)) return false;
  if (kind == "volumes") return parts[1].starts_with("vol-") && !in_use.contains(parts[1]);
  const bool is_id =
      parts[1].find_first_not_of("0123456789abcdef-") == std::string::npos && parts[1].size() >= 32;
  constexpr std::array kKindsWithId{"accepted", "authorities", "empty",  "formed", "resize",
                                    "restart",  "restored",    "served", "status", "turns"};
  return is_id && std::ranges::count(kKindsWithId, kind) > 0;
}

Answer<void> add_node_parameters(const AwsCli& aws, const std::string& name,
                                 const std::set<std::string>& in_use, StackLeftovers& found) {
  const auto path = "/millrace/" + name;
  CLI_LET(response, aws.call({"ssm", "get-parameters-by-path", "--path", path, "--recursive"}));
  Leftover all{"parameters", path + "/", "", {}};
  for (const Json& parameter : list_in(response, "Parameters")) {
    const std::string full_name = text_in(parameter, "Name");
    // A volume that another stack has taken over has that stack's tags by now.
    const std::string id = full_name.substr(full_name.rfind('/') + 1);
    if (id.starts_with("vol-") && in_use.contains(id)) found.kept_volumes.insert(id);
    if (text_in(parameter, "Type") == "SecureString" || !full_name.starts_with(all.id) ||
        !is_unused_node_parameter(full_name.substr(all.id.size()), in_use))
      continue;
    if (all.names.size() % kParametersPerRequestMax == 0)
      all.deletion.push_back({"ssm", "delete-parameters", "--names"});
    all.deletion.back().push_back(all.names.emplace_back(full_name));
  }
  all.description = fmt::format("{} in Parameter Store", all.names.size());
  if (!all.names.empty()) found.items.push_back(std::move(all));
  return {};
}

Answer<void> add_packages(const AwsCli& aws, const std::string& name,
                          const std::set<std::string>& in_use, Leftovers& found) {
  const auto bucket = package_bucket(aws);
  if (!bucket && bucket.error().code != "FOREIGN_BUCKET") return problem(bucket.error());
  if (!bucket || !bucket->exists) return {};
  CLI_LET(response, aws.call({"s3api", "list-objects-v2", "--bucket", bucket->name}));
  const auto objects = list_in(response, "Contents");
  const auto folder = fmt::format("s3://{}/{}/", bucket->name, name);
  if (std::ranges::any_of(in_use,
                          [&](const std::string& each) { return each.starts_with(folder); }))
    return {};
  Leftover packages{"packages", folder, "", {}};
  for (const Json& object : objects) {
    const auto url = fmt::format("s3://{}/{}", bucket->name, text_in(object, "Key"));
    if (url.starts_with(folder) && (url.ends_with(".deb") || url == folder + "template.yaml"))
      packages.deletion.push_back({"s3", "rm", packages.names.emplace_back(url)});
  }
  if (packages.names.empty()) return {};
  packages.description = fmt::format("{} uploaded", packages.names.size());
  if (packages.names.size() == objects.size()) {
    packages.description += ", and the bucket";
    packages.deletion.push_back({"s3api", "delete-bucket", "--bucket", bucket->name});
  }
  found.push_back(std::move(packages));
  return {};
}

Answer<void> check_bucket_is_unused(const std::vector<StackDescription>& stacks,
                                    const std::string& bucket) {
  const auto names_bucket = [&](const auto& each) {
    return each.second == bucket || each.second.starts_with("s3://" + bucket + "/");
  };
  for (const auto& stack : stacks) {
    if (std::ranges::any_of(stack.parameters, names_bucket) ||
        std::ranges::any_of(stack.outputs, names_bucket))
      return problem({ExitCode::kFailed, "BUCKET_IN_USE", bucket,
                      fmt::format("the stack {} uses the bucket {}, so nothing was deleted",
                                  stack.name, bucket),
                      "leave out --bucket, or delete that stack first"});
  }
  return {};
}

Answer<StackLeftovers> leftovers_without_bucket(const AwsCli& aws, const std::string& stack_name,
                                                const std::vector<StackDescription>& stacks) {
  StackLeftovers found;
  std::set<std::string> in_use;
  for (const auto& stack : stacks) {
    for (const auto& [key, value] : stack.parameters)
      in_use.insert(value);  // such as ExistingVolumeN and PackageUrl
    if (stack.name != stack_name) continue;
    found.stack_exists = true;
    CLI_TRY(add_resources_in_use(aws, stack, in_use));
  }
  CLI_TRY(add_volumes(aws, stack_name, in_use, found));
  if (found.stack_exists) return found;
  CLI_TRY(add_retained_resources(aws, stack_name, in_use, found));
  CLI_TRY(add_node_parameters(aws, stack_name, in_use, found));
  if (!found.kept_volumes.empty())
    std::erase_if(found.items, [](const Leftover& each) { return each.kind == "secret"; });

  CLI_TRY(add_packages(aws, stack_name, in_use, found.items));
  return found;
}

}  // namespace

Answer<StackLeftovers> find_leftovers(const AwsCli& aws, const std::string& stack_name,
                                      const std::optional<std::string>& bucket) {
  CLI_LET(stacks, describe_all_stacks(aws));
  CLI_LET(found, leftovers_without_bucket(aws, stack_name, stacks));
  if (!bucket) return found;
  CLI_TRY(check_bucket_of_stack(aws, *bucket, stack_name));
  CLI_TRY(check_bucket_is_unused(stacks, *bucket));
  found.kept_buckets.erase(*bucket);
  found.items.push_back({"bucket",
                         *bucket,
                         "all tiered records and backups",
                         {{"s3api", "delete-bucket", "--bucket", *bucket}}});
  return found;
}

}  // namespace millrace::cli
