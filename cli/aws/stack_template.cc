#include "cli/aws/stack_template.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include "cli/capacity/plan.h"
#include "cli/shipped_file.h"
#include "proto/kafka/records/codecs.h"

namespace millrace::cli {
namespace {

/// The parts of a file between its lines "---". Part 0 is the comment that names the others.
std::vector<std::string> template_parts(const std::string& name) {
  return absl::StrSplit(shipped_file(name), "---\n");
}

/// The function's source, as the block in stack.yaml below "ZipFile".
std::string function_block(const std::string& source) {
  std::string block;
  for (const auto line : absl::StrSplit(source, '\n', absl::SkipEmpty()))
    block += fmt::format("{:6}{}\n", "", std::string(line));
  return block;
}

/// CloudFormation adds the module cfnresponse only if the source names it.
std::string compressed_function(const std::string& source) {
  constexpr int kBestLevel = 9;
  const auto compressed = kafka::codecs::compress_gzip(as_bytes(source), kBestLevel);
  return fmt::format(
      "'Compressed to fit into the template. A template for three nodes shows the source.'\n"
      "import base64, gzip\nimport cfnresponse\nexec(gzip.decompress(base64.b64decode('{}')))\n",
      absl::Base64Escape(std::string(as_text(compressed))));
}

/// What has to exist before the node's instance is launched.
std::string prerequisites_of_node(int node, VpcKind vpc) {
  if (node > 1) return fmt::format("Node{}", node - 1);
  if (vpc == VpcKind::kExisting) return "[NodeIngress, NodeRecords, Wanted]";
  return "[NodeIngress, NodeRecords, Wanted, DefaultRoute, S3Endpoint, SubnetARoutes, "
         "SubnetBRoutes, "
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
             {"@PREVIOUS@", prerequisites_of_node(node, vpc)},
             // Node 3 waits for the whole cluster: deploy/aws/boot/readiness.sh.
             {"@CREATION_TIMEOUT@", node < kZones ? "PT25M" : "PT1H"}});
}

/// Removes the empty lines and the comments, so that nine nodes fit into kDirectUploadBytesMax.
std::string without_comments(const std::string& text) {
  std::string result;
  for (const auto line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    const auto content = absl::StripLeadingAsciiWhitespace(line);
    if (content != "#" && content.substr(0, 2) != "# ") result += std::string(line) + '\n';
  }
  return result;
}

std::string filled_template(int nodes_per_zone, VpcKind vpc, const std::string& function) {
  const auto of_node = template_parts("aws/node.yaml");
  const int nodes = kZones * nodes_per_zone;
  std::string parameters;
  std::string conditions;
  std::string guarded;
  std::string versions;
  std::string resources;
  for (int node = 1; node <= nodes; ++node) {
    parameters += filled_for_node(of_node.at(1), node, vpc);
    conditions += filled_for_node(of_node.at(2), node, vpc);
    guarded += filled_for_node(of_node.at(3), node, vpc);
    versions += filled_for_node(of_node.at(4), node, vpc);
    resources += filled_for_node(of_node.at(5), node, vpc);
    if (node <= kZones) resources += filled_for_node(of_node.at(6), node, vpc);
  }
  const bool is_new = vpc == VpcKind::kNew;
  const auto of_vpc = template_parts(is_new ? "aws/vpc-new.yaml" : "aws/vpc-existing.yaml");
  const auto text = absl::StrReplaceAll(shipped_file("aws/stack.yaml"),
                                        {{"@PARAMETERS@\n", parameters},
                                         {"@CONDITIONS@\n", conditions},
                                         {"@GUARDED@\n", guarded},
                                         {"@VERSIONS@\n", versions},
                                         {"@RESOURCES@\n", resources},
                                         {"@LAST_NODE@", fmt::format("Node{}", nodes)},
                                         {"@FUNCTION@\n", function_block(function)},
                                         {"@VPC@", logical_id_of_vpc(vpc)},
                                         {"@ZONES@", zone_names_of_stack(vpc)},
                                         {"@VPC_PARAMETERS@\n", of_vpc.at(1)},
                                         {"@VPC_RULES@\n", of_vpc.at(2)},
                                         {"@VPC_CONDITIONS@\n", of_vpc.at(3)},
                                         {"@VPC_GUARDED@\n", of_vpc.at(4)},
                                         {"@VPC_RESOURCES@\n", of_vpc.at(5)},
                                         {"@VPC_OUTPUTS@\n", of_vpc.at(6)}});
  return text.substr(0, text.find('\n') + 1) + without_comments(text);  // keeps the title
}

}  // namespace

std::string stack_template(int nodes_per_zone, VpcKind vpc) {
  const std::string source = without_comments(shipped_file("aws/custom_resources.py"));
  std::string text = filled_template(nodes_per_zone, vpc, source);
  if (text.size() <= kDirectUploadBytesMax) return text;
  const std::string smaller = filled_template(nodes_per_zone, vpc, compressed_function(source));
  return smaller.size() <= kDirectUploadBytesMax ? smaller : text;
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
