#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>

#include <array>

#include "cli/capacity/plan.h"
#include "cli/commands/commands.h"
#include "cli/context.h"
#include "cli/shipped_file.h"

namespace millrace::cli {
namespace {

/// CloudFormation takes a larger template only from S3.
constexpr std::size_t kDirectUploadBytesMax = 51'200;

std::string template_of(int nodes) {
  // A comment, then a node's parameters, conditions and resources.
  const std::vector<std::string> parts = absl::StrSplit(shipped_file("aws/node.yaml"), "---\n");
  std::array<std::string, 3> all;
  for (int node = 1; node <= nodes; ++node) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      all[i] += absl::StrReplaceAll(
          parts.at(i + 1),
          {{"@N@", std::to_string(node)},
           {"@ZONE@", std::string(1, "ABC"[(node - 1) % kZones])},
           {"@PREVIOUS@", node == 1 ? "NodeIngress" : fmt::format("Node{}", node - 1)}});
    }
  }
  return absl::StrReplaceAll(
      shipped_file("aws/stack.yaml"),
      {{"@PARAMETERS@\n", all[0]}, {"@CONDITIONS@\n", all[1]}, {"@RESOURCES@\n", all[2]}});
}

std::vector<Problem> print_template(Context& context) {
  const auto text = template_of(
      kZones * static_cast<int>(context.invocation().integer("--nodes-per-az").value_or(1)));
  context.io().out << text;
  if (text.size() > kDirectUploadBytesMax)
    context.io().err
        << "a template of this size needs aws cloudformation deploy --s3-bucket BUCKET\n";
  return {};
}

}  // namespace

Command aws_template_command() {
  return {
      .path = "aws template",
      .summary = "Print the CloudFormation template of a cluster",
      .details =
          "Nodes in three availability zones, each with a volume that outlives its machine. A "
          "template for more nodes leaves those that exist as they are. Asks nothing of AWS; "
          "docs/operations/aws.md has the steps.",
      .options = {{.names = "--nodes-per-az",
                   .value = "N",
                   .text = "nodes in each of the three zones",
                   .kind = ValueKind::kInteger,
                   .fallback = "1",
                   .min = 1,
                   .max = kNodesPerZoneMax}},
      .examples = {{"millrace aws template --nodes-per-az 1 > millrace.yaml", "three nodes"}},
      .stream = print_template,
      .refused_formats = formats_but_table(),
  };
}

}  // namespace millrace::cli
