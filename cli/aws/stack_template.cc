#include "cli/aws/stack_template.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include "cli/capacity/plan.h"
#include "cli/shipped_file.h"

namespace millrace::cli {
namespace {

/// The parts of a file between its lines "---". Part 0 is the comment that names the others.
std::vector<std::string> template_parts(const std::string& name) {
  return absl::StrSplit(shipped_file(name), "---\n");
}

/// The function's source, as the block in stack.yaml below "ZipFile".
std::string function_source() {
  const std::string source = shipped_file("aws/custom_resources.py");
  std::string block;
  for (const auto line : absl::StrSplit(source, '\n', absl::SkipEmpty()))
    block += fmt::format("{:10}{}\n", "", std::string(line));
  return block;
}

/// What has to exist before the node's instance is launched.
std::string prerequisites_of_node(int node, VpcKind vpc) {
  if (node > 1) return fmt::format("Node{}", node - 1);
  if (vpc == VpcKind::kExisting) return "[NodeIngress, NodeRecords]";
  return "[NodeIngress, NodeRecords, DefaultRoute, S3Endpoint, SubnetARoutes, SubnetBRoutes, "
         "SubnetCRoutes]";
}

const char* logical_id_of_vpc(VpcKind vpc) {
  return vpc == VpcKind::kNew ? "Vpc" : "VpcId";
}

/// The names of the three zones, for Fn::Sub.
const char* zone_names_of_stack(VpcKind vpc) {
  if (vpc == VpcKind::kExisting) return "${ZoneA},${ZoneB},${ZoneC}";
  return "${SubnetA.AvailabilityZone},${SubnetB.AvailabilityZone},${SubnetC.AvailabilityZone}";
}

std::string filled_for_node(const std::string& part, int node, VpcKind vpc) {
  const char zone = "ABC"[(node - 1) % kZones];
  return absl::StrReplaceAll(
      part, {{"@N@", std::to_string(node)},
             {"@ZONE@", std::string(1, zone)},
             {"@ZONE_OF_SUBNET@", vpc == VpcKind::kExisting
                                      ? fmt::format("!Ref Zone{}", zone)
                                      : fmt::format("!GetAtt Subnet{}.AvailabilityZone", zone)},
             {"@VPC@", logical_id_of_vpc(vpc)},
             {"@ZONES@", zone_names_of_stack(vpc)},
             {"@PREVIOUS@", prerequisites_of_node(node, vpc)},
             // Node 3 waits for the whole cluster: deploy/aws/boot/readiness.sh.
             {"@CREATION_TIMEOUT@", node < kZones ? "PT25M" : "PT1H"}});
}

/// Removes the indented comment lines, so that nine nodes fit into kDirectUploadBytesMax.
std::string without_comments(const std::string& text) {
  std::string result;
  for (const auto line : absl::StrSplit(absl::StripTrailingAsciiWhitespace(text), '\n')) {
    const auto content = absl::StripLeadingAsciiWhitespace(line);
    if (content == line || content.substr(0, 2) != "# ") result += std::string(line) + '\n';
  }
  return result;
}

}  // namespace

std::string stack_template(int nodes_per_zone, VpcKind vpc) {
  const auto of_node = template_parts("aws/node.yaml");
  std::string parameters;
  std::string conditions;
  std::string resources;
  for (int node = 1; node <= kZones * nodes_per_zone; ++node) {
    parameters += filled_for_node(of_node.at(1), node, vpc);
    conditions += filled_for_node(of_node.at(2), node, vpc);
    resources += filled_for_node(of_node.at(3), node, vpc);
    if (node <= kZones) resources += filled_for_node(of_node.at(4), node, vpc);
  }
  const bool is_new = vpc == VpcKind::kNew;
  const auto of_vpc = template_parts(is_new ? "aws/vpc-new.yaml" : "aws/vpc-existing.yaml");
  const auto text =
      absl::StrReplaceAll(shipped_file("aws/stack.yaml"), {{"@PARAMETERS@\n", parameters},
                                                           {"@CONDITIONS@\n", conditions},
                                                           {"@RESOURCES@\n", resources},
                                                           {"@FUNCTION@\n", function_source()},
                                                           {"@VPC@", logical_id_of_vpc(vpc)},
                                                           {"@VPC_PARAMETERS@\n", of_vpc.at(1)},
                                                           {"@VPC_RULES@\n", of_vpc.at(2)},
                                                           {"@VPC_CONDITIONS@\n", of_vpc.at(3)},
                                                           {"@VPC_RESOURCES@\n", of_vpc.at(4)},
                                                           {"@VPC_OUTPUTS@\n", of_vpc.at(5)}});
  return without_comments(text);
}

std::vector<std::string> parameter_names(const std::string& text) {
  std::vector<std::string> names;
  bool is_in_section = false;
  for (const auto line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    if (line[0] != ' ') {
      is_in_section = line == "Parameters:";
    } else if (is_in_section && line.size() > 2 &&
               absl::ascii_isupper(static_cast<unsigned char>(line[2]))) {
      names.emplace_back(line.substr(2, line.find(':') - 2));
    }
  }
  return names;
}

Option nodes_per_zone_option() {
  return {.names = "--nodes-per-az",
          .value = "N",
          .text = "nodes in each of the three zones",
          .kind = ValueKind::kInteger,
          .fallback = "1",
          .min = 1,
          .max = kNodesPerZoneMax};
}

}  // namespace millrace::cli
