#pragma once

#include <iosfwd>
#include <string>
#include <vector>

#include "cli/aws/stack.h"

/// What `millrace aws create` and `millrace aws update` send to CloudFormation, and their checks.
namespace millrace::cli {

struct StackRequest {
  std::string name;
  std::string package;        // a file or an s3:// URL
  std::string template_text;  // empty if the stack keeps its template
  StackParameters parameters;

  [[nodiscard]] bool uploads_package() const { return !package.starts_with("s3://"); }
  [[nodiscard]] std::string package_name() const { return package.substr(package.rfind('/') + 1); }
};

/// Where the nodes find the package, and how CloudFormation gets the template.
struct StackSources {
  std::string package_url;
  AwsCli::Words template_flag;
};

/// --set and --termination-protection
Option stack_parameter_option();
Option termination_protection_option();

/// Problems: --set names a parameter that is not `known`, or that has a flag of its own.
Answer<void> check_parameter_names(const Invocation& invocation,
                                   const std::vector<std::string>& known);
/// Problems: the package is no Debian package, or the template would refuse its name.
Answer<void> check_package(const StackRequest& request);
/// Compares the processor and Debian's release in the package's name with the parameters.
Answer<void> check_package_fits(const std::string& package, const StackParameters& parameters);
Answer<void> check_package_in_s3(const AwsCli& aws, const std::string& url, std::ostream& err);
Answer<void> check_existing_bucket(const AwsCli& aws, const StackRequest& request,
                                   std::ostream& err);

/// Uploads the package and the template to S3, unless the package is there already or the template
/// is small enough to pass directly.
Answer<StackSources> upload_sources(const AwsCli& aws, const StackRequest& request,
                                    std::ostream& progress);
/// Does nothing without --termination-protection.
Answer<void> apply_termination_protection(const AwsCli& aws, const Invocation& invocation,
                                          const std::string& stack_id);

}  // namespace millrace::cli
