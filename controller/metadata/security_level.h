#pragma once

#include <optional>
#include <string>

#include "controller/metadata/image.h"

namespace millrace::controller {

/// Returns one sentence on why the cluster cannot have ACLs and users yet, and what to do; nothing
/// if it can. Commands about ACLs and users may be sent to other nodes only if it can.
std::optional<std::string> why_no_security(const MetadataImage& image);

}  // namespace millrace::controller
