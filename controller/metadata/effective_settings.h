#pragma once

#include "base/settings/settings.h"
#include "controller/metadata/image.h"

namespace millrace::controller {

/// Returns the node's settings, overridden by the dynamic settings of the cluster, and those by the
/// dynamic settings of the broker `self`.
Settings effective_settings(const Settings& node, const MetadataImage& image,
                            NodeId self = kNoNode);

}  // namespace millrace::controller
