#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <ostream>

#include "cli/aws/leftovers.h"
#include "cli/aws/stack_progress.h"
#include "cli/aws/stack_template.h"
#include "cli/capacity/prices.h"
#include "cli/commands/commands.h"
#include "cli/context.h"
#include "cli/text/nearest.h"

namespace millrace::cli {
namespace {

struct StackRequest {
  std::string name;
  std::string package;  // a file or an s3:// URL
  std::string template_text;
  std::map<std::string, std::string> parameters;

  [[nodiscard]] bool uploads_package() const { return !package.starts_with("s3://"); }
  [[nodiscard]] std::string package_name() const { return package.substr(package.rfind('/') + 1); }
};

bool is_debian_package(const std::string& path) {
  constexpr std::string_view kStart = "!<arch>\ndebian-binary";
  std::string start(kStart.size(), '\0');
  std::ifstream(path, std::ios::binary).read(start.data(), std::ssize(start));
  return start == kStart;
}

/// The nodes read the package with their own role, so the user need not be allowed to.
Answer<void> check_package_in_s3(const AwsCli& aws, const std::string& url, std::ostream& err) {
  const std::string place = url.substr(std::string_view("s3://").size());
  const std::size_t slash = place.find('/');
  const auto found = aws.call({"s3api", "head-object", "--bucket", place.substr(0, slash), "--key",
                               place.substr(slash + 1)});
  if (found) return {};
  const std::string& code = found.error().code;
  if (code == "404" || code.starts_with("NoSuch"))
    return problem(usage_problem("--package", fmt::format("the package '{}' does not exist", url),
                                 "upload it, or give the path of a local file"));
  if (code != "403" && code != "AccessDenied") return problem(found.error());
  err << fmt::format("warning: you may not read {}, so whether it exists is unknown\n", url);
  return {};
}

/// The nodes start without a request to the bucket, so the creation would not reveal a wrong one.
Answer<void> check_existing_bucket(const AwsCli& aws, const StackRequest& request,
                                   std::ostream& err) {
  const auto bucket = request.parameters.find("ExistingBucket");
  if (bucket == request.parameters.end()) {
    if (std::ranges::any_of(request.parameters, [](const auto& each) {
          return each.first.starts_with("ExistingVolume");
        }))
      err << "warning: this stack gets a new, empty bucket; if the cluster on these volumes has "
             "tiered topics or backups, it needs its old one as ExistingBucket\n";
    return {};
  }
  const auto& [key, name] = *bucket;
  const auto found = aws.call({"s3api", "head-bucket", "--bucket", name});
  if (found) return {};
  if (found.error().code == "404")
    return problem(usage_problem(key, fmt::format("the bucket '{}' does not exist", name),
                                 "aws s3 ls lists the buckets"));
  if (found.error().code != "403") return problem(found.error());
  err << fmt::format("warning: you may not list the bucket {}; check that it is yours\n", name);
  return {};
}

Answer<void> check_package(const StackRequest& request) {
  const auto name = request.package_name();
  const auto is_allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) ||
           std::string_view("_.+~-").find(static_cast<char>(c)) != std::string_view::npos;
  };
  const auto refusal = [&](const std::string& why, std::string hint) {
    return problem(usage_problem(
        "--package", fmt::format("the package '{}' {}", request.package, why), std::move(hint)));
  };
  const std::string build = "./dev package --release trixie --arch amd64 builds one";
  if (!name.ends_with(".deb")) return refusal("does not end in .deb", build);
  if (!std::ranges::all_of(name, is_allowed))
    return refusal("has a name that the template does not accept",
                   "rename it; letters, digits and _.+~- are allowed");
  std::error_code error;
  if (request.uploads_package() && !std::filesystem::is_regular_file(request.package, error))
    return refusal("is not a file", build);
  if (request.uploads_package() && std::filesystem::is_empty(request.package, error))
    return refusal("is empty", build);
  if (request.uploads_package() && !is_debian_package(request.package))
    return refusal("is not a Debian package", build);
  const auto type = request.parameters.find("InstanceType");
  if (type != request.parameters.end() &&
      name.ends_with(processor_of(type->second) == "arm64" ? "_amd64.deb" : "_arm64.deb")) {
    return refusal(fmt::format("is not for the processor of {}", type->second),
                   fmt::format("./dev package --release trixie --arch {} builds one",
                               processor_of(type->second)));
  }
  if (name.find("+deb12_") != std::string::npos && !request.parameters.contains("ImageId"))
    return refusal("is for Debian 12, and the default image is Debian 13",
                   build + ", or give an image with --set ImageId=ami-...");
  return {};
}

std::string hint_for_parameter(const std::string& unknown, const std::vector<std::string>& known) {
  const auto is_known = [&](const std::string& name) {
    return std::ranges::find(known, name) != known.end();
  };
  if (!is_known("SubnetA") &&
      (unknown.starts_with("Subnet") || unknown.ends_with("SecurityGroupId") ||
       unknown == "S3EndpointRouteTableIds"))
    return "it is for a VPC that exists: add --set VpcId=vpc-...";
  if (is_known(unknown.substr(0, unknown.find_last_not_of("0123456789") + 1) + "1") &&
      absl::ascii_isdigit(static_cast<unsigned char>(unknown.back())))
    return "the stack has no such node; --nodes-per-az gives it more";
  const auto guess = did_you_mean(unknown, known);
  return guess.empty() ? "docs/operations/aws.md lists the parameters" : guess;
}

Answer<StackRequest> stack_request_of(const Invocation& invocation) {
  CLI_LET(name, stack_name_of(invocation));
  StackRequest request{.name = name, .package = invocation.text_or("--package", "")};
  for (const auto& [key, value] : invocation.pairs("--set")) request.parameters[key] = value;
  std::erase_if(request.parameters, [](const auto& each) { return each.second.empty(); });
  const bool has_vpc = request.parameters.contains("VpcId");
  request.template_text =
      stack_template(static_cast<int>(invocation.integer("--nodes-per-az").value_or(1)),
                     has_vpc ? VpcKind::kExisting : VpcKind::kNew);
  const auto known = parameter_names(request.template_text);
  for (const auto& [key, value] : invocation.pairs("--set")) {
    if (key == "PackageUrl")
      return problem(
          usage_problem(key, "PackageUrl is not set with --set", "give it with --package"));
    if (std::ranges::find(known, key) != known.end()) continue;
    return problem(usage_problem(key, fmt::format("the template has no parameter {}", key),
                                 hint_for_parameter(key, known)));
  }
  for (const char* key : {"SubnetA", "SubnetB", "SubnetC", "ZoneA", "ZoneB", "ZoneC",
                          "ClientSecurityGroupId", "MonitoringSecurityGroupId"}) {
    if (has_vpc && !request.parameters.contains(key))
      return problem(usage_problem(key,
                                   fmt::format("a VPC that exists needs --set {}=... too", key),
                                   "docs/operations/aws.md lists the parameters"));
  }
  CLI_TRY(check_package(request));
  if (request.package.ends_with("_arm64.deb"))
    request.parameters.emplace("InstanceType", "m7g.large");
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
  std::string hint = "choose another name; docs/operations/aws.md says how to update a stack";
  if (stack.status.ends_with("_IN_PROGRESS")) hint = "wait until that operation has ended";
  if (stack.status.starts_with("ROLLBACK_") || stack.status == "DELETE_FAILED")
    hint = fmt::format("delete it first: aws cloudformation delete-stack --stack-name {}{}", name,
                       aws.flags_text());
  return problem({ExitCode::kFailed, "STACK_EXISTS", name,
                  fmt::format("the stack {} exists, with the status {}", name, stack.status),
                  hint});
}

/// Where the nodes find the package, and how CloudFormation gets the template.
struct StackSources {
  std::string package_url;
  AwsCli::Words template_flag;
};

/// Uploads the package and the template to S3, unless the package is there already or the template
/// is small enough to pass directly.
Answer<StackSources> upload(const AwsCli& aws, const StackRequest& request,
                            std::ostream& progress) {
  StackSources sources{request.package, {"--template-body", request.template_text}};
  const bool uploads_template = request.template_text.size() > kDirectUploadBytesMax;
  if (!request.uploads_package() && !uploads_template) return sources;
  CLI_LET(bucket, package_bucket(aws));
  if (!bucket.exists) CLI_TRY(aws.call({"s3", "mb", "s3://" + bucket.name}));
  const auto folder = fmt::format("s3://{}/{}/", bucket.name, request.name);
  if (request.uploads_package()) {
    // A package that was built again has to get another URL, or the nodes that have the old one
    // would keep it.
    std::error_code error;
    const auto built =
        std::chrono::file_clock::to_sys(std::filesystem::last_write_time(request.package, error));
    sources.package_url =
        fmt::format("{}{}/{}", folder,
                    std::chrono::floor<std::chrono::seconds>(built).time_since_epoch().count(),
                    request.package_name());
    progress << fmt::format("uploading the package to {}\n", sources.package_url) << std::flush;
    CLI_TRY(aws.call(
        {"s3", "cp", std::filesystem::absolute(request.package).string(), sources.package_url}));
  }
  if (!uploads_template) return sources;
  CLI_TRY(aws.call({"s3", "cp", "-", folder + "template.yaml"}, request.template_text));
  sources.template_flag = {
      "--template-url",
      fmt::format("https://{}.s3.{}.amazonaws.com{}/{}/template.yaml", bucket.name, bucket.region,
                  bucket.region.starts_with("cn-") ? ".cn" : "", request.name)};
  return sources;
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
  CLI_LET(sources, upload(aws, request, err));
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
           {.names = "--set",
            .value = "KEY=VALUE",
            .text = "a parameter of the template, such as InstanceType or VolumeGiB",
            .kind = ValueKind::kKeyValue,
            .repeatable = true}}),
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
