#include "cli/aws/machine_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/aws/stack_request.h"
#include "cli/capacity/prices.h"

namespace millrace::cli {
namespace {

Answer<void> check_zones_offer(const AwsCli& aws, const std::string& type,
                               std::set<std::string> zones) {
  CLI_LET(response,
          aws.call({"ec2", "describe-instance-type-offerings", "--location-type",
                    "availability-zone", "--filters", "Name=instance-type,Values=" + type}));
  for (const Json& each : list_in(response, "InstanceTypeOfferings"))
    zones.erase(text_in(each, "Location"));
  if (zones.empty()) return {};
  return problem(usage_problem(
      "InstanceType", fmt::format("{} does not offer the instance type '{}'", *zones.begin(), type),
      "aws ec2 describe-instance-type-offerings lists the types of each zone"));
}

Answer<void> check_image_fits(const AwsCli& aws, const std::string& image,
                              const std::string& type) {
  const auto response = aws.call({"ec2", "describe-images", "--image-ids", image});
  if (!response && !response.error().code.starts_with("InvalidAMIID"))
    return problem(response.error());
  const std::vector<Json> images = list_in(response.value_or(Json()), "Images");
  if (images.empty())
    return problem(usage_problem("ImageId", fmt::format("the image {} does not exist", image),
                                 "--image latest chooses the newest Debian 13"));
  if ((text_in(images.front(), "Architecture") == "arm64") == (processor_of(type) == "arm64"))
    return {};
  return problem(usage_problem(
      "ImageId", fmt::format("the image {} is not for the processor of {}", image, type),
      "--image latest chooses the newest Debian 13 for it"));
}

}  // namespace

Answer<void> check_machines(const AwsCli& aws, StackParameters parameters,
                            const std::vector<StackNode>& nodes,
                            const std::string& previous_package) {
  std::map<std::string, std::set<std::string>> zones_by_type;
  std::set<std::pair<std::string, std::string>> images_with_types;
  for (const StackNode& node : nodes) {
    StackParameters own;
    for (const std::string name : {"PackageUrl", "ImageId", "InstanceType"}) {
      own[name] = parameters[name + std::to_string(node.id)];
      if (own[name].empty()) own[name] = parameters[name];
    }
    CLI_TRY(check_package_fits(own["PackageUrl"], own));
    // The name of a package need not tell its processor.
    if (const std::string type = text_in(node.report, "instance_type");
        !type.empty() && own["PackageUrl"] == previous_package &&
        processor_of(type) != processor_of(own["InstanceType"]))
      return problem(usage_problem(
          "InstanceType",
          fmt::format("node {} runs the package on {}, so it is not for the processor of {}",
                      node.id, type, own["InstanceType"]),
          "give another one with --package"));
    zones_by_type[own["InstanceType"]].insert(node.zone);
    if (!own["ImageId"].empty()) images_with_types.emplace(own["ImageId"], own["InstanceType"]);
  }
  for (const auto& [type, zones] : zones_by_type) CLI_TRY(check_zones_offer(aws, type, zones));
  for (const auto& [image, type] : images_with_types) CLI_TRY(check_image_fits(aws, image, type));
  return {};
}

Answer<std::string> latest_image(const AwsCli& aws, const std::string& instance_type) {
  CLI_LET(response,
          aws.call({"ssm", "get-parameter", "--name",
                    fmt::format("/aws/service/debian/release/13/latest/{}",
                                processor_of(instance_type) == "arm64" ? "arm64" : "amd64")}));
  return text_in(response.value("Parameter", Json()), "Value");
}

}  // namespace millrace::cli
