#pragma once

#include "controller/ops/ops.h"

namespace millrace::controller {

/// Checks a topic's new settings for tiered storage. `topic` is null for a new one. Errors:
/// kInvalidConfig, kUnsupportedVersion.
Status check_tier_settings(const Context& context, std::string_view name, const Topic* topic,
                           const SettingMap& after);

/// Applies millrace.tier.new.topics to the settings of a new topic.
void add_default_tier_setting(const Context& context, std::string_view name, SettingMap& configs);

/// Puts remote.storage.enable=true back if a change has only removed it. Tools that declare a
/// topic's settings remove those that they do not know, and the cluster may have added this one.
void keep_tier_setting(const Settings& settings, const SettingMap& before, SettingMap& after);

/// Whether a topic with these settings keeps its uploaded records on disk too.
bool needs_local_records(const Settings& settings, const SettingMap& configs);

}  // namespace millrace::controller
