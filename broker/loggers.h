#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace millrace::broker {

/// One logger of the node, as DescribeConfigs returns it.
struct LoggerLevel {
  std::string name;
  std::string level;    // as Kafka writes it, e.g. INFO
  bool is_own = false;  // false: it follows the root logger
};

/// The node's log levels, by area. Thread-safe. As in Kafka, a change lasts until the node stops.
class Loggers {
 public:
  virtual ~Loggers() = default;

  [[nodiscard]] virtual std::vector<LoggerLevel> levels() const = 0;
  /// Sets the level of the logger `name`. Without a `level`, the logger inherits the root logger's
  /// level again. With `only_check`, the call only validates the change. Errors: kInvalidConfig,
  /// whose message lists the valid values; no level changes on an error.
  virtual Status set(const std::string& name, const std::optional<std::string>& level,
                     bool only_check) = 0;
};

}  // namespace millrace::broker
