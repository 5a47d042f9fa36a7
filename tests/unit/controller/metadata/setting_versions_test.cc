#include "controller/metadata/setting_versions.h"

#include <fmt/format.h>

#include <cstdlib>
#include <fstream>
#include <set>

#include "controller/metadata/apply.h"
#include "controller/metadata/codec.h"
#include "controller/metadata/group_settings.h"
#include "tests/support/catch.h"
#include "tests/support/source_path.h"

namespace millrace::controller {
namespace {

/// The name of each setting that the metadata can store, by a line that says what it accepts.
std::map<std::string, std::string_view> storable_settings() {
  std::map<std::string, std::string_view> settings;
  const auto add = [&](std::string_view scope, std::string_view name, const SettingSpec& spec) {
    const auto choices = spec.effect == SettingEffect::kRefused ? spec.fallback : spec.choices;
    settings.emplace(
        fmt::format("{} {} {}..{} [{}]", scope, name, spec.range.min, spec.range.max, choices),
        name);
  };
  for (const SettingSpec& spec : all_settings()) {
    if (spec.scope == SettingScope::kTopic) add("topic", spec.name, spec);
    if (spec.scope == SettingScope::kCluster) add("broker", spec.name, spec);
  }
  for (const std::string_view name : kGroupSettings)
    add("group", name, *default_of_group_setting(name));
  return settings;
}

TEST_CASE("settings that the last release does not accept need a newer millrace.version") {
  const std::string path = source_path("tests/golden/release/settings.txt");
  if (std::getenv("MILLRACE_RECORD") != nullptr) {
    std::ofstream recording(path);
    recording << kVersionFeature << " " << kMetadataVersion << "\n";
    for (const auto& [line, name] : storable_settings()) recording << line << "\n";
  }
  std::ifstream file(path);
  std::string feature;
  std::int16_t released_level = 0;
  file >> feature >> released_level;
  REQUIRE(feature == kVersionFeature);
  std::set<std::string> released;
  for (std::string line; std::getline(file, line);) released.insert(line);

  for (const auto& [line, name] : storable_settings()) {
    // Every level accepts false. ops/tiers_test.cc checks the level of true.
    if (name == kRemoteStorageEnable) continue;
    INFO(line << ": see kSettingVersions in controller/metadata/setting_versions.cc");
    REQUIRE(released.contains(line) == (version_of_setting(name) <= released_level));
  }
}

TEST_CASE("below its version a setting can be kept or deleted, but not added or changed") {
  const auto at_level = [](std::int16_t level) {
    return apply_records(*MetadataImage::empty(),
                         {FeatureRecord{std::string(kVersionFeature), level}})
        .value();
  };
  const SettingMap enabled{{"millrace.conditions", "true"}};
  const SettingMap disabled{{"millrace.conditions", "false"}};
  const auto image = at_level(kConditionsVersion - 1);
  REQUIRE_ERROR(check_setting_versions(*image, {}, enabled), ErrorCode::kUnsupportedVersion);
  REQUIRE_ERROR(check_setting_versions(*image, disabled, enabled), ErrorCode::kUnsupportedVersion);
  REQUIRE_ERROR(check_setting_versions(*image, {}, {{"share.isolation.level", "read_committed"}}),
                ErrorCode::kUnsupportedVersion);
  REQUIRE_OK(check_setting_versions(*image, enabled, enabled));
  REQUIRE_OK(check_setting_versions(*image, enabled, {}));
  REQUIRE_OK(check_setting_versions(*image, {}, {{"millrace.conditions.index.bytes", "1"}}));
  REQUIRE_OK(check_setting_versions(*at_level(kConditionsVersion), {}, enabled));
}

}  // namespace
}  // namespace millrace::controller
