#include "controller/metadata/security_level.h"

#include <fmt/format.h>

#include "controller/metadata/codec.h"

namespace millrace::controller {

std::optional<std::string> why_no_security(const MetadataImage& image) {
  if (image.version_level() >= kSecurityVersion) return std::nullopt;
  return fmt::format(
      "users and ACLs need {0} {1}, the cluster is at {2}; when all nodes run this release, raise "
      "it: millrace feature raise {0}={1}",
      kVersionFeature, kSecurityVersion, image.version_level());
}

}  // namespace millrace::controller
