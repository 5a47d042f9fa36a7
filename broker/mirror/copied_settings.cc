#include "broker/mirror/copied_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "broker/mirror/mirror_stats.h"
#include "controller/metadata/setting_versions.h"

namespace millrace::broker {
namespace {

/// These decide which records a topic keeps. The copy stores them even if they equal this cluster's
/// defaults, and a topic whose value is invalid here is not copied.
constexpr std::array<std::string_view, 12> kPinnedSettings{"cleanup.policy",
                                                           "delete.retention.ms",
                                                           "max.compaction.lag.ms",
                                                           "max.message.bytes",
                                                           "message.timestamp.after.max.ms",
                                                           "message.timestamp.before.max.ms",
                                                           "message.timestamp.type",
                                                           "min.cleanable.dirty.ratio",
                                                           "min.compaction.lag.ms",
                                                           "retention.bytes",
                                                           "retention.ms",
                                                           "segment.ms"};

Result<std::string> check_copied_setting(const controller::MetadataImage& image,
                                         const std::string& name, const std::string& value) {
  if (find_setting(name, SettingScope::kTopic) == nullptr)
    return fail(ErrorCode::kInvalidConfig, "it does not exist here");
  RETURN_IF_ERROR(controller::check_setting_versions(image, {}, {{name, value}}));
  return check_topic_setting(name, value);
}

}  // namespace

SettingMap CopiedSettings::choose(
    const MetadataView& metadata,
    const kafka::DescribeConfigsResponse::DescribeConfigsResult& topic,
    std::vector<std::string>& warnings) {
  const controller::Topic* const copy = metadata.image().topic(topic.resource_name);
  const SettingMap stored = copy != nullptr ? copy->configs : SettingMap();
  SettingMap chosen;
  for (const auto& config : topic.configs) {
    if (!config.value || controller::is_setting_of_site(config.name)) continue;
    const auto source = static_cast<SettingSource>(config.config_source);
    const bool is_of_topic = source == SettingSource::kTopic;
    if (std::ranges::count(kPinnedSettings, config.name) > 0) {
      chosen[config.name] = *config.value;
    } else if (auto value = check_copied_setting(metadata.image(), config.name, *config.value)) {
      if (is_of_topic || *value != metadata.settings().topic_value(stored, config.name).text)
        chosen[config.name] = std::move(*value);
    } else if (is_of_topic ||
               (source != SettingSource::kDefault && reported_.insert(config.name).second)) {
      add_finding(warnings, fmt::format("topic '{}': its setting {} is not copied: {}",
                                        topic.resource_name, config.name, value.error().message));
    }
  }
  return chosen;
}

}  // namespace millrace::broker
