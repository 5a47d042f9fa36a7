#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/settings/properties.h"
#include "base/settings/settings.h"
#include "broker/sasl/sasl_config.h"
#include "controller/metadata/acl_rules.h"
#include "node/config/listeners.h"
#include "node/config/quorum_config.h"
#include "node/log/log_level.h"
#include "node/loops/machine_limits.h"
#include "node/oauth/provider_options.h"
#include "node/s3/s3_location.h"

namespace millrace::node {

/// The configuration of one node, checked. Whatever could be refused without touching the machine
/// has been.
struct NodeConfig {
  Settings settings;
  std::vector<std::string> warnings;  // for the log, once it runs

  NodeId node_id;
  /// The number comes from broker.id, which the first release ignored.
  bool is_broker_id = false;
  ListenerMap listeners;
  broker::SaslConfig sasl;  // without the secret of the process
  ProvidersByListener identity_providers;
  std::optional<controller::AccessPolicy> access;  // nothing: no authorizer
  QuorumConfig quorum;
  std::optional<Endpoint> http;
  std::optional<TlsOptions> http_tls;
  std::string data_directory;
  std::optional<S3Location> bucket;
  std::uint64_t memory_bytes = INT64_MAX;
  std::size_t loops = 1;
  std::size_t io_threads = 4;
  std::uint64_t journal_bytes = 0;  // both files
  LogLevel log_level = LogLevel::kInfo;
};

/// Errors: kInvalidConfig with a sentence for each problem, on a line of its own if there are
/// several. It names where the setting stands ("FILE:LINE" or --set) and, for an unknown key, the
/// nearest known one.
Result<NodeConfig> make_node_config(const std::vector<Property>& properties,
                                    const MachineLimits& machine = read_machine_limits());

}  // namespace millrace::node
