#pragma once

#include <optional>

#include "base/settings/settings.h"
#include "node/s3/s3_location.h"

namespace millrace::node {

/// Returns nothing for a node without tiered storage. Errors: kInvalidConfig.
Result<std::optional<S3Location>> bucket_of(const Settings& settings);

}  // namespace millrace::node
