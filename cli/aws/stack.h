#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/aws/aws_cli.h"

/// What the commands of `millrace aws` read about a CloudFormation stack.
namespace millrace::cli {

using StackParameters = std::map<std::string, std::string>;

struct StackDescription {
  std::string id;
  std::string name;
  std::string status;        // such as CREATE_COMPLETE
  bool is_millrace = false;  // by the description of its template
  StackParameters parameters;
  std::map<std::string, std::string> outputs;
  std::string changed_at;  // when its latest operation began, in ISO 8601

  /// With a template of 0.4.0 or older, CloudFormation replaces the instances itself.
  [[nodiscard]] bool takes_turns() const { return parameters.contains("Settings"); }
  /// The name of a parameter of this stack in Parameter Store: see docs/formats/aws-parameters.md.
  [[nodiscard]] std::string parameter_path(const std::string& kind) const {
    return "/millrace/" + name + "/" + kind + "/" + id.substr(id.rfind('/') + 1);
  }
};

struct StackResource {
  std::string logical_id;
  std::string physical_id;
  std::string type;
  std::string status;
};

/// The argument STACK, and its value. Problems: CloudFormation would not take that name.
Argument stack_argument();
Answer<std::string> stack_name_of(const Invocation& invocation);

/// Nothing if no such stack exists.
Answer<std::optional<StackDescription>> describe_stack(const AwsCli& aws,
                                                       const std::string& name_or_id);
/// The stack that the argument STACK names. Problems: it does not exist, or is not Millrace's.
Answer<StackDescription> named_stack(const AwsCli& aws, const Invocation& invocation);
/// All stacks of the region that are not deleted.
Answer<std::vector<StackDescription>> describe_all_stacks(const AwsCli& aws);
/// Returns the id of the node's running instance, or nothing if it has none.
Answer<std::optional<std::string>> running_instance(const AwsCli& aws,
                                                    const std::string& stack_name, long long node);
Answer<std::vector<StackResource>> resources_of_stack(const AwsCli& aws, const std::string& id);

/// The account and the region in which the aws command works.
struct AwsAccount {
  std::string id;
  std::string region;
};
Answer<AwsAccount> current_account(const AwsCli& aws);

/// The bucket that holds the packages of `millrace aws create`, below a prefix for each stack.
struct PackageBucket {
  std::string name;
  std::string region;
  bool exists = false;
};
/// Problems: another account owns a bucket of that name.
Answer<PackageBucket> package_bucket(const AwsCli& aws);

}  // namespace millrace::cli
