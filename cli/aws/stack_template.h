#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "cli/command.h"

/// The CloudFormation template, put together from the files of deploy/aws.
namespace millrace::cli {

/// CloudFormation takes a larger template only from S3.
inline constexpr std::size_t kDirectUploadBytesMax = 51'200;

enum class VpcKind { kExisting, kNew };

std::string stack_template(int nodes_per_zone, VpcKind vpc);

/// The names of the parameters that a result of stack_template() declares.
std::vector<std::string> parameter_names(const std::string& text);

/// --nodes-per-az
Option nodes_per_zone_option();

}  // namespace millrace::cli
