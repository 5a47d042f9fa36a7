#include "controller/metadata/mirror.h"

#include <fmt/format.h>

#include <algorithm>

#include "controller/metadata/version_feature.h"

namespace millrace::controller {

std::string_view name_of(MirrorState state) {
  constexpr std::array<std::string_view, 5> kNames{"copying", "promoting", "forcing", "promoted",
                                                   "failed"};
  return kNames.at(static_cast<std::size_t>(state));
}

Status check_mirror_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
           c == '-';
  };
  if (!name.empty() && name.size() <= kMirrorNameBytesMax && std::ranges::all_of(name, is_allowed))
    return {};
  return fail(
      ErrorCode::kInvalidRequest,
      fmt::format("the name of a mirror has 1 to {} letters, digits, '_' and '-'; it is the "
                  "name of the source's file without .properties",
                  kMirrorNameBytesMax));
}

Status check_mirrors_version(std::int16_t version_level) {
  if (version_level >= kMirrorsVersion) return {};
  return fail(ErrorCode::kUnsupportedVersion,
              fmt::format("mirrors need {0} {1}, the cluster is at {2}; when all nodes run this "
                          "release, raise it: millrace feature raise {0}",
                          kVersionFeature, kMirrorsVersion, version_level));
}

bool is_setting_of_site(std::string_view name) {
  return name == "min.insync.replicas" || name == "unclean.leader.election.enable" ||
         name == "millrace.durability" || name.ends_with(".throttled.replicas") ||
         name.starts_with("remote.") || name.starts_with("local.retention.");
}

}  // namespace millrace::controller
