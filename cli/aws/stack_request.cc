#include "cli/aws/stack_request.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <ostream>

#include "cli/aws/stack_template.h"
#include "cli/capacity/prices.h"
#include "cli/text/nearest.h"

namespace millrace::cli {
namespace {

constexpr const char* kBuildHint = "./dev package --release trixie --arch amd64 builds one";

Problem package_problem(const std::string& package, const std::string& why, std::string hint) {
  return usage_problem("--package", fmt::format("the package '{}' {}", package, why),
                       std::move(hint));
}

bool is_debian_package(const std::string& path) {
  constexpr std::string_view kStart = "!<arch>\ndebian-binary";
  std::string start(kStart.size(), '\0');
  std::ifstream(path, std::ios::binary).read(start.data(), std::ssize(start));
  return start == kStart;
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

}  // namespace

Option stack_parameter_option() {
  return {.names = "--set",
          .value = "KEY=VALUE",
          .text = "a parameter of the template, such as InstanceType or VolumeGiB",
          .kind = ValueKind::kKeyValue,
          .repeatable = true};
}

Option termination_protection_option() {
  return {.names = "--termination-protection",
          .value = "STATE",
          .text = "whether CloudFormation refuses to delete the stack",
          .kind = ValueKind::kChoice,
          .choices = {"on", "off"}};
}

Answer<void> check_parameter_names(const Invocation& invocation,
                                   const std::vector<std::string>& known) {
  for (const auto& [key, value] : invocation.pairs("--set")) {
    if (key == "PackageUrl")
      return problem(
          usage_problem(key, "PackageUrl is not set with --set", "give it with --package"));
    if (std::ranges::find(known, key) != known.end()) continue;
    return problem(usage_problem(key, fmt::format("the template has no parameter {}", key),
                                 hint_for_parameter(key, known)));
  }
  return {};
}

Answer<void> check_package(const StackRequest& request) {
  const auto name = request.package_name();
  const auto is_allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) ||
           std::string_view("_.+~-").find(static_cast<char>(c)) != std::string_view::npos;
  };
  const auto refusal = [&](const std::string& why, const std::string& hint) {
    return problem(package_problem(request.package, why, hint));
  };
  if (!name.ends_with(".deb")) return refusal("does not end in .deb", kBuildHint);
  if (!std::ranges::all_of(name, is_allowed))
    return refusal("has a name that the template does not accept",
                   "rename it; letters, digits and _.+~- are allowed");
  std::error_code error;
  if (request.uploads_package() && !std::filesystem::is_regular_file(request.package, error))
    return refusal("is not a file", kBuildHint);
  if (request.uploads_package() && std::filesystem::is_empty(request.package, error))
    return refusal("is empty", kBuildHint);
  if (request.uploads_package() && !is_debian_package(request.package))
    return refusal("is not a Debian package", kBuildHint);
  return {};
}

Answer<void> check_package_fits(const std::string& package, const StackParameters& parameters) {
  const auto type = parameters.find("InstanceType");
  if (type != parameters.end() &&
      package.ends_with(processor_of(type->second) == "arm64" ? "_amd64.deb" : "_arm64.deb")) {
    return problem(
        package_problem(package, fmt::format("is not for the processor of {}", type->second),
                        fmt::format("./dev package --release trixie --arch {} builds one",
                                    processor_of(type->second))));
  }
  const auto image = parameters.find("ImageId");
  if (package.find("+deb12_") != std::string::npos &&
      (image == parameters.end() || image->second.empty()))
    return problem(
        package_problem(package, "is for Debian 12, and the default image is Debian 13",
                        std::string(kBuildHint) + ", or give an image with --set ImageId=ami-..."));
  return {};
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

Answer<StackSources> upload_sources(const AwsCli& aws, const StackRequest& request,
                                    std::ostream& progress) {
  StackSources sources{request.package, {"--template-body", request.template_text}};
  if (request.template_text.empty()) sources.template_flag = {"--use-previous-template"};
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

Answer<void> apply_termination_protection(const AwsCli& aws, const Invocation& invocation,
                                          const std::string& stack_id) {
  const auto state = invocation.text("--termination-protection");
  if (!state) return {};
  CLI_TRY(aws.call(
      {"cloudformation", "update-termination-protection", "--stack-name", stack_id,
       *state == "on" ? "--enable-termination-protection" : "--no-enable-termination-protection"}));
  return {};
}

}  // namespace millrace::cli
