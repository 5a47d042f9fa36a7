#pragma once

#include <cstddef>

#include "node/config/node_config.h"
#include "node/kafka_listener/kafka_listener.h"

/// Translates settings into the options of the KafkaListener. `connections_by_files` is the number
/// of connections that the limit of open files allows.
namespace millrace::node {

KafkaListener::Options listener_options_of(const NodeConfig& config,
                                           std::size_t connections_by_files);

/// Logs a warning, once, for each dynamic entry of max.connections.per.ip.overrides that it skips.
AdmissionLimits admission_limits_of(const Settings& settings,
                                    const std::vector<ListenerSpec>& listeners,
                                    std::size_t connections_by_files);

}  // namespace millrace::node
