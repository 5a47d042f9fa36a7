#include "broker/groups/group_config.h"

#include <algorithm>
#include <charconv>

#include "broker/limits.h"
#include "controller/metadata/group_settings.h"

namespace millrace::broker {

namespace {

/// Kafka takes class names, too. Those of other classes are ignored.
std::vector<std::string> assignors_named(const std::vector<std::string>& names) {
  std::vector<std::string> assignors;
  for (const std::string& name : names) {
    if (name == kUniformAssignor || name.ends_with(".UniformAssignor"))
      assignors.emplace_back(kUniformAssignor);
    if (name == kRangeAssignor || name.ends_with(".RangeAssignor"))
      assignors.emplace_back(kRangeAssignor);
  }
  if (assignors.empty()) return {kUniformAssignor, kRangeAssignor};
  return assignors;
}

}  // namespace

ConsumerTimes ConsumerTimes::with(const SettingMap& of_group) const {
  const auto own_or = [&](std::string_view name, Duration usual) -> Duration {
    const auto own = of_group.find(name);
    if (own == of_group.end()) return usual;
    std::int32_t ms = whole_ms(usual);
    std::from_chars(own->second.data(), own->second.data() + own->second.size(), ms);
    return std::chrono::milliseconds(ms);
  };
  const Duration timeout = own_or(controller::kGroupSessionTimeout, session);
  return {timeout, std::min(own_or(controller::kGroupHeartbeatInterval, heartbeat), timeout / 2),
          own_or(controller::kGroupAssignmentInterval, assignment)};
}

GroupConfig GroupConfig::from(const Settings& settings) {
  const auto ms = [&](const char* name, std::int64_t unit = 1) {
    const std::int64_t most = kGroupTimeMax.count() / unit;
    return std::chrono::milliseconds(unit * std::min(settings.get_long(name), most));
  };
  const auto count = [&](const char* name) {
    return static_cast<std::size_t>(settings.get_long(name));
  };
  const std::string policy = settings.text("group.consumer.migration.policy");
  const auto allows = [&](const char* lower, const char* upper) {
    return policy == lower || policy == upper || policy == "bidirectional" ||
           policy == "BIDIRECTIONAL";
  };
  return {
      ms("group.min.session.timeout.ms"),
      ms("group.max.session.timeout.ms"),
      ms("group.initial.rebalance.delay.ms"),
      count("group.max.size"),
      count("offset.metadata.max.bytes"),
      ms("offsets.retention.minutes", std::chrono::milliseconds(std::chrono::minutes(1)).count()),
      ms("offsets.retention.check.interval.ms"),
      {ms("group.consumer.session.timeout.ms"), ms("group.consumer.heartbeat.interval.ms"),
       ms("group.consumer.assignment.interval.ms")},
      ms("group.consumer.regex.refresh.interval.ms"),
      count("group.consumer.max.size"),
      assignors_named(settings.get_list("group.consumer.assignors")),
      allows("upgrade", "UPGRADE"),
      allows("downgrade", "DOWNGRADE")};
}

}  // namespace millrace::broker
