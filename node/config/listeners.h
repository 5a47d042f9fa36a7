#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/net/endpoint.h"
#include "node/tls/tls_options.h"

namespace millrace::node {

/// One entry of the listener map.
struct ListenerSpec {
  std::string name;      // e.g. PLAINTEXT, or a name of the operator's
  std::string protocol;  // PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL
  Endpoint bind;
  Endpoint advertised;  // what clients are told; its port is 0 when the bound port decides
  std::optional<TlsOptions> tls = std::nullopt;  // of a client listener with TLS

  [[nodiscard]] bool has_tls() const { return protocol == "SSL" || protocol == "SASL_SSL"; }
  [[nodiscard]] bool has_sasl() const { return protocol.starts_with("SASL_"); }
};

struct ListenerMap {
  std::vector<ListenerSpec> clients;
  std::vector<ListenerSpec> controllers;  // named in controller.listener.names: for other nodes
};

/// What the settings of that name hold; empty means not set.
struct ListenerSettings {
  std::string listeners;
  std::string advertised_listeners;
  std::string security_protocol_map;
  std::string controller_listener_names;
};

/// Errors: kInvalidConfig with a sentence that names the setting.
Result<ListenerMap> parse_listeners(const ListenerSettings& settings);

/// What a listener on all addresses advertises when the settings do not say: the machine's name if
/// it resolves to one of its addresses, else its first address that is not loopback, else
/// 127.0.0.1. Asks the operating system.
std::string default_advertised_host();

/// Whether the host means all addresses.
bool is_wildcard(const std::string& host);

}  // namespace millrace::node
