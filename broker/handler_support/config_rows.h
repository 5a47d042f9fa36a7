#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/settings/settings.h"
#include "broker/loggers.h"
#include "controller/metadata/image.h"

namespace millrace::broker {

/// One setting as DescribeConfigs and CreateTopics tell it.
struct ConfigRow {
  std::string name;
  std::optional<std::string> value;  // never of a secret
  SettingSource source = SettingSource::kDefault;
  bool is_read_only = false;
  bool is_sensitive = false;
  std::int8_t type = 0;
  std::string_view doc;
  std::vector<SettingValue> synonyms;  // all that could apply, the one that does first
};

/// Every setting that a topic has. `min_isr` is the min.insync.replicas that its partitions have in
/// force, where it has any: that shows unless it is set for the topic itself.
std::vector<ConfigRow> topic_config_rows(const Settings& settings, const SettingMap& overrides,
                                         std::optional<std::int32_t> min_isr,
                                         std::span<const std::string> only = {});
/// Every setting of the node; of those that nobody has set what new topics get now.
std::vector<ConfigRow> broker_config_rows(const Settings& settings,
                                          const controller::MetadataImage& image);
/// Every setting that a group has.
std::vector<ConfigRow> group_config_rows(const Settings& settings, const SettingMap& overrides);
/// The level of every logger.
std::vector<ConfigRow> logger_rows(const Loggers& loggers);
/// What was altered for the whole cluster, and nothing else.
std::vector<ConfigRow> cluster_config_rows(const SettingMap& altered);

}  // namespace millrace::broker
