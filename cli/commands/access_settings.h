#pragma once

#include <map>
#include <string>

#include "cli/client/client.h"

namespace millrace::cli {

/// The settings of a node that affect authorization, in addition to the cluster's ACLs.
struct AccessSettings {
  std::string authorizer;      // authorizer.class.name; empty: every request is allowed
  std::string super_users;     // super.users
  bool is_open = false;        // allow.everyone.if.no.acl.found
  bool hides_is_open = false;  // Kafka reports only that it is set, not its value

  friend bool operator==(const AccessSettings&, const AccessSettings&) = default;
};

/// Requests the settings from every broker in `metadata`. Omits brokers that are unreachable or do
/// not report them.
std::map<NodeId, AccessSettings> read_access_settings(Client& client,
                                                      const kafka::MetadataResponse& metadata);

}  // namespace millrace::cli
