#pragma once

#include "broker/loggers.h"
#include "node/log/log_level.h"

namespace millrace::node {

/// Lets admin clients read and set the log levels of node/log. Owner: the ClientService.
class NodeLoggers final : public broker::Loggers {
 public:
  [[nodiscard]] std::vector<broker::LoggerLevel> levels() const override;
  Status set(const std::string& name, const std::optional<std::string>& level,
             bool only_check) override;
};

}  // namespace millrace::node
