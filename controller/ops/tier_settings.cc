#include "controller/ops/tier_settings.h"

#include <fmt/format.h>

#include "controller/ops/internal_topics.h"

namespace millrace::controller {

namespace {

Status check_can_enable_tier(const Context& context, std::string_view name) {
  if (!context.settings.get_bool("remote.log.storage.system.enable")) {
    return fail(ErrorCode::kInvalidConfig,
                "remote.storage.enable: tiered storage is off; set "
                "remote.log.storage.system.enable=true and millrace.s3.url in every node's file");
  }
  if (context.image.version_level() < kTierVersion) {
    return fail(ErrorCode::kUnsupportedVersion,
                "remote.storage.enable needs millrace.version 5; when all nodes are upgraded, run: "
                "millrace feature raise millrace.version");
  }
  if (is_coordinator_topic(name))
    return fail(ErrorCode::kInvalidConfig,
                "remote.storage.enable: internal topics are never tiered");
  return {};
}

Status check_local_retention(const Settings& settings, const SettingMap& configs,
                             const std::string& name) {
  constexpr std::int64_t kSameAsRetention = -2;
  const std::int64_t total = settings.topic_long(configs, name);
  const std::int64_t local = settings.topic_long(configs, "local." + name);
  // The cluster's default must not keep clients from creating topics.
  if (!configs.contains("local." + name) || local == kSameAsRetention || local == total) return {};
  if (total >= 0 && (local < 0 || local > total))
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("local.{0}={1} keeps more than {0}={2}; lower it, or set it to -2",
                            name, local, total));
  if (settings.topic_bool(configs, "remote.log.copy.disable"))
    return fail(
        ErrorCode::kInvalidConfig,
        fmt::format("local.{} has no effect with remote.log.copy.disable; set it to -2", name));
  if (local >= 0 && needs_local_records(settings, configs))
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("a topic with compaction or millrace.conditions keeps all records on "
                            "disk; set local.{} to -2",
                            name));
  return {};
}

}  // namespace

Status check_tier_settings(const Context& context, std::string_view name, const Topic* topic,
                           const SettingMap& after) {
  const Settings& settings = context.settings;
  const bool was_enabled =
      topic != nullptr && settings.topic_bool(topic->configs, kRemoteStorageEnable);
  const bool is_enabled = settings.topic_bool(after, kRemoteStorageEnable);
  if (is_enabled && !was_enabled) RETURN_IF_ERROR(check_can_enable_tier(context, name));
  if (was_enabled && !is_enabled && !settings.topic_bool(after, "remote.log.delete.on.disable")) {
    return fail(ErrorCode::kInvalidConfig,
                "remote.storage.enable=false needs remote.log.delete.on.disable=true; to stop only "
                "the uploads, set remote.log.copy.disable=true instead");
  }
  if (topic != nullptr && needs_local_records(settings, after) &&
      !needs_local_records(settings, topic->configs) && context.image.is_trimmed(topic->id))
    return fail(ErrorCode::kInvalidConfig,
                "cleanup.policy=compact and millrace.conditions need all records on disk, but only "
                "the bucket may have this topic's oldest; copy them into a new topic");
  if (!is_enabled) return {};
  RETURN_IF_ERROR(check_local_retention(settings, after, "retention.ms"));
  return check_local_retention(settings, after, "retention.bytes");
}

void add_default_tier_setting(const Context& context, std::string_view name, SettingMap& configs) {
  if (context.settings.get_bool("millrace.tier.new.topics") && check_can_enable_tier(context, name))
    configs.emplace(kRemoteStorageEnable, "true");
}

void keep_tier_setting(const Settings& settings, const SettingMap& before, SettingMap& after) {
  if (settings.topic_bool(before, kRemoteStorageEnable) &&
      !settings.topic_bool(after, "remote.log.delete.on.disable"))
    after.emplace(kRemoteStorageEnable, "true");
}

bool needs_local_records(const Settings& settings, const SettingMap& configs) {
  return settings.topic_bool(configs, "millrace.conditions") ||
         settings.topic_value(configs, "cleanup.policy").text.find("compact") != std::string::npos;
}

}  // namespace millrace::controller
