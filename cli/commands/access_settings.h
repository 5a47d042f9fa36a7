#pragma once

#include <map>
#include <string>

#include "cli/client/client.h"

namespace millrace::cli {

/// What the settings of a node say about who may do what, beside the cluster's ACLs.
struct AccessSettings {
  std::string authorizer;   // authorizer.class.name; empty: everybody may do everything
  std::string super_users;  // super.users
  bool is_open = false;     // allow.everyone.if.no.acl.found

  friend bool operator==(const AccessSettings&, const AccessSettings&) = default;
};

/// Asks every broker in `metadata`. One that cannot be asked, or does not tell, is left out.
std::map<NodeId, AccessSettings> ask_access_settings(Client& client,
                                                     const kafka::MetadataResponse& metadata);

}  // namespace millrace::cli
