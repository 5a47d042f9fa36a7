#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "base/random.h"
#include "controller/metadata/image.h"
#include "node/config/node_config.h"
#include "node/kafka_listener/kafka_listener.h"
#include "storage/file_system.h"

/// What a node opens before it has threads. Everything here blocks and runs on main's thread.
namespace millrace::node {

struct Sockets {
  std::vector<BoundListener> clients;
  std::optional<ListeningSocket> http;
  std::vector<controller::Endpoint> advertised;
  std::vector<std::shared_ptr<ListenerTls>> tls;  // of all listeners that have it
  std::shared_ptr<ListenerTls> http_tls;          // one of those, or null
};

/// Binds every address of the configuration, reads the certificates of its listeners, and decides
/// what clients are told.
Result<Sockets> open_sockets(const NodeConfig& config);

/// The first release did not read broker.id: a node that has only that was node 1. Its directory
/// keeps the number, with a warning; other directories are judged when they are opened.
void keep_recorded_id(storage::FileSystem& files, NodeConfig& config);

/// A seed that no other process has.
std::uint64_t random_seed();

/// 32 bytes of the system's randomness, for secrets.
std::string random_secret();

}  // namespace millrace::node
