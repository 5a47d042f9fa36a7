#include "node/assembly/foundation.h"

#include <sys/random.h>

#include <random>

#include "base/check.h"
#include "node/log/log.h"
#include "node/tls/listener_tls.h"
#include "storage/log_directory.h"

namespace millrace::node {
namespace {

/// The advertised address once the port is known.
controller::Endpoint advertised_address(const ListenerSpec& spec, const Endpoint& local) {
  controller::Endpoint endpoint{spec.name, spec.advertised.host, spec.advertised.port};
  if (endpoint.port == 0) endpoint.port = local.port;
  if (endpoint.host.empty()) {
    endpoint.host = default_advertised_host();
    log_info("a listener on all addresses advertises a guessed host name; set advertised.listeners",
             {{"listener", spec.name}, {"host", endpoint.host}, {"port", endpoint.port}});
  }
  return endpoint;
}

}  // namespace

Result<Sockets> open_sockets(const NodeConfig& config) {
  Sockets sockets;
  for (const auto& spec : config.listeners.clients) {
    auto socket = ListeningSocket::open(spec.bind);
    if (!socket) return fail_in("listeners: " + spec.name, socket.error());
    sockets.advertised.push_back(advertised_address(spec, socket->local()));
    std::shared_ptr<ListenerTls> tls;
    if (spec.tls) {
      ASSIGN_OR_RETURN(tls, ListenerTls::open(*spec.tls, sockets.advertised.back().host));
      sockets.tls.push_back(tls);
    }
    sockets.clients.push_back({spec.name, spec.has_sasl(), std::move(*socket), std::move(tls)});
  }
  if (config.http) {
    auto socket = ListeningSocket::open(*config.http);
    if (!socket) return fail_in("millrace.http.listener", socket.error());
    sockets.http = std::move(*socket);
  }
  if (config.http_tls) {
    ASSIGN_OR_RETURN(sockets.http_tls,
                     ListenerTls::open(*config.http_tls, sockets.advertised.front().host));
    sockets.tls.push_back(sockets.http_tls);
  }
  return sockets;
}

void keep_recorded_id(storage::FileSystem& files, NodeConfig& config) {
  constexpr NodeId kFirst(1);
  if (!config.is_broker_id || config.node_id == kFirst) return;
  const auto recorded = storage::LogDirectory::identity_of(files, config.data_directory);
  if (!recorded || !*recorded || (*recorded)->node_id != kFirst) return;
  log_warn(
      "the directory is that of node 1, from a release that did not read broker.id: it stays "
      "node 1; write node.id=1 in place of broker.id",
      {{"directory", config.data_directory}, {"broker_id", config.node_id.value()}});
  config.node_id = kFirst;
  CHECK(config.settings.set("node.id", "1") && config.settings.set("broker.id", "1"));
}

std::uint64_t random_seed() {
  std::random_device device;
  return (static_cast<std::uint64_t>(device()) << 32) | device();
}

std::string random_secret() {
  std::string secret(32, '\0');  // so few bytes come whole, once the system has any
  CHECK(getrandom(secret.data(), secret.size(), 0) == static_cast<ssize_t>(secret.size()));
  return secret;
}

}  // namespace millrace::node
