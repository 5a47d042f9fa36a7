#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "base/settings/settings.h"
#include "controller/metadata/image.h"

/// The metadata stores a setting only when all nodes know it, and no rollback can bring back a
/// program that would ignore it.
namespace millrace::controller {

/// The lowest millrace.version at which a topic, a group, a broker or the cluster can have the
/// setting.
std::int16_t version_of_setting(std::string_view name);

/// Checks the values that `after` adds or changes. Errors: kUnsupportedVersion.
Status check_setting_versions(const MetadataImage& image, const SettingMap& before,
                              const SettingMap& after);

}  // namespace millrace::controller
