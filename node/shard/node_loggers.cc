#include "node/shard/node_loggers.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

#include "node/log/log_area.h"

namespace millrace::node {
namespace {

constexpr std::string_view kRoot = "root";

std::string kafka_name(LogLevel level) {
  const auto name = name_of(level);
  return absl::AsciiStrToUpper({name.data(), name.size()});
}

/// Kafka's TRACE and FATAL map to the nearest level that exists here.
std::optional<LogLevel> parse_kafka_level(const std::string& text) {
  const auto lower = absl::AsciiStrToLower(text);
  if (lower == "trace") return LogLevel::kDebug;
  if (lower == "fatal") return LogLevel::kError;
  return parse_log_level(lower);
}

std::optional<LogArea> area_named(const std::string& name) {
  const auto* const found = std::find_if(kLogAreas.begin(), kLogAreas.end(),
                                         [&](LogArea area) { return name_of(area) == name; });
  return found == kLogAreas.end() ? std::nullopt : std::optional(*found);
}

}  // namespace

std::vector<broker::LoggerLevel> NodeLoggers::levels() const {
  std::vector<broker::LoggerLevel> levels{{std::string(kRoot), kafka_name(log_level()), true}};
  for (const LogArea area : kLogAreas) {
    const auto own = own_log_level(area);
    levels.push_back(
        {std::string(name_of(area)), kafka_name(own.value_or(log_level())), own.has_value()});
  }
  return levels;
}

Status NodeLoggers::set(const std::string& name, const std::optional<std::string>& level,
                        bool only_check) {
  const auto area = area_named(name);
  if (!area && name != kRoot) {
    std::string names(kRoot);
    for (const LogArea each : kLogAreas) names += fmt::format(", {}", name_of(each));
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("there is no logger '{}'; there are {}", name, names));
  }
  if (!area && !level) {
    return fail(ErrorCode::kInvalidConfig, "the root logger needs a level: set another one");
  }
  const auto parsed = level ? parse_kafka_level(*level) : std::nullopt;
  if (level && !parsed) {
    return fail(
        ErrorCode::kInvalidConfig,
        fmt::format("'{}' is not a log level: use one of TRACE, DEBUG, INFO, WARN, ERROR and FATAL",
                    *level));
  }
  if (only_check) return {};
  if (area) {
    set_log_level(*area, parsed);
  } else {
    set_log_level(*parsed);
  }
  return {};
}

}  // namespace millrace::node
