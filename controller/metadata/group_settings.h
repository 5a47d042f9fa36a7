#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/settings/settings.h"
#include "base/settings/settings_table.h"

/// Settings that a single group can have. The default of each is the node's setting of the same
/// name with "group." in front, or with "millrace.group." where Kafka has no such default.
namespace millrace::controller {

inline constexpr std::string_view kGroupSessionTimeout = "consumer.session.timeout.ms";
inline constexpr std::string_view kGroupHeartbeatInterval = "consumer.heartbeat.interval.ms";
inline constexpr std::string_view kGroupAssignmentInterval = "consumer.assignment.interval.ms";
inline constexpr std::string_view kShareAutoOffsetReset = "share.auto.offset.reset";
inline constexpr std::string_view kShareDeliveryCountLimit = "share.delivery.count.limit";
inline constexpr std::string_view kShareHeartbeatInterval = "share.heartbeat.interval.ms";
inline constexpr std::string_view kShareIsolationLevel = "share.isolation.level";
inline constexpr std::string_view kShareRecordLocksMax = "share.partition.max.record.locks";
inline constexpr std::string_view kShareLockDuration = "share.record.lock.duration.ms";
inline constexpr std::string_view kShareRenewEnable = "share.renew.acknowledge.enable";
inline constexpr std::string_view kShareSessionTimeout = "share.session.timeout.ms";
inline constexpr std::string_view kDeadLetterCopyRecord =
    "errors.deadletterqueue.copy.record.enable";
inline constexpr std::string_view kDeadLetterTopic = "errors.deadletterqueue.topic.name";
/// The topic's setting that lets share groups write dead letters to it.
inline constexpr std::string_view kDeadLetterTopicEnable = "errors.deadletterqueue.group.enable";
inline constexpr std::array kGroupSettings{
    kGroupAssignmentInterval, kGroupHeartbeatInterval, kGroupSessionTimeout,
    kDeadLetterCopyRecord,    kDeadLetterTopic,        kShareAutoOffsetReset,
    kShareDeliveryCountLimit, kShareHeartbeatInterval, kShareIsolationLevel,
    kShareRecordLocksMax,     kShareLockDuration,      kShareRenewEnable,
    kShareSessionTimeout};

/// Limits on the number of groups with their own settings and on the length of their ids, because
/// every node keeps them all.
inline constexpr std::size_t kGroupsWithSettingsMax = 10'000;
inline constexpr std::size_t kIdOfGroupWithSettingsBytesMax = 1'000;

/// The node's setting that is the default of a group's. Null when groups have no such setting.
const SettingSpec* default_of_group_setting(std::string_view name);

/// The default of kDeadLetterTopic, which no node can change.
inline constexpr SettingSpec kDeadLetterTopicSpec{
    kDeadLetterTopic,
    SettingType::kString,
    "",
    SettingScope::kNode,
    SettingEffect::kWorks,
    "The topic that gets a record for each one that the share group gives up."};

/// Returns the value in its canonical form. Requires: a group setting. Errors: kInvalidConfig.
Result<std::string> check_group_setting(const Settings& settings, std::string_view name,
                                        std::string_view value);

/// Return the value in effect for a group whose own settings are `of_group`. A number of the group
/// is kept within the node's bounds, which may have changed since it was set.
std::string text_of_group_setting(const Settings& settings, const SettingMap& of_group,
                                  std::string_view name);
std::int64_t number_of_group_setting(const Settings& settings, const SettingMap& of_group,
                                     std::string_view name);

/// Parses a share.auto.offset.reset such as "by_duration:P1DT2H30M0.5S" (ISO 8601). Returns nothing
/// for any other text.
std::optional<std::chrono::milliseconds> parse_reset_duration(std::string_view text);

}  // namespace millrace::controller
