#pragma once

#include <iosfwd>
#include <string>

#include "cli/aws/aws_cli.h"

namespace millrace::cli {

/// Checks by the bucket's tags that a stack of this name, account and region has created it.
/// Problems: the name is invalid; NO_SUCH_BUCKET; FOREIGN_BUCKET.
Answer<void> check_bucket_of_stack(const AwsCli& aws, const std::string& bucket,
                                   const std::string& stack_name);

/// Deletes all object versions and delete markers. Can be repeated after a problem.
Answer<void> delete_object_versions(const AwsCli& aws, const std::string& bucket,
                                    std::ostream& progress);

}  // namespace millrace::cli
