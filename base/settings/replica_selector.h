#pragma once

#include <string_view>

namespace millrace {

/// The only value of replica.selector.class that has an effect.
inline constexpr std::string_view kRackAwareSelector =
    "org.apache.kafka.common.replica.RackAwareReplicaSelector";

}  // namespace millrace
