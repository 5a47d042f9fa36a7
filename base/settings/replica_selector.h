#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace millrace {

/// The only value of replica.selector.class that has an effect.
inline constexpr std::string_view kRackAwareSelector =
    "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/// Returns a warning if this value of replica.selector.class has no effect.
inline std::optional<std::string> unknown_selector_warning(const std::string& selector) {
  if (selector.empty() || selector == kRackAwareSelector) return std::nullopt;
  return "replica.selector.class has no effect with '" + selector +
         "', because Java code cannot run here; for reads from the client's rack, set it to " +
         std::string(kRackAwareSelector);
}

}  // namespace millrace
