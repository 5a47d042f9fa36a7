#include <ostream>

#include "cli/aws/stack_template.h"
#include "cli/commands/commands.h"
#include "cli/context.h"

namespace millrace::cli {
namespace {

std::vector<Problem> print_template(Context& context) {
  const auto& invocation = context.invocation();
  const auto text =
      stack_template(static_cast<int>(invocation.integer("--nodes-per-az").value_or(1)),
                     invocation.has("--create-vpc") ? VpcKind::kNew : VpcKind::kExisting);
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
          "template for more nodes leaves the existing nodes unchanged. Sends no request to AWS; "
          "docs/operations/aws.md has the steps.",
      .options = {nodes_per_zone_option(),
                  {.names = "--create-vpc",
                   .text = "the stack creates its own VPC, subnets and security groups, and needs "
                           "no parameter but PackageUrl",
                   .kind = ValueKind::kFlag}},
      .examples = {{"millrace aws template --nodes-per-az 1 > millrace.yaml",
                    "three nodes in a VPC that exists"},
                   {"millrace aws template --create-vpc > millrace.yaml",
                    "three nodes in a new VPC"}},
      .stream = print_template,
      .refused_formats = formats_but_table(),
  };
}

}  // namespace millrace::cli
