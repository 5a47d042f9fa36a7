#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "node/peer/identity.h"
#include "security/certificate_chain.h"

namespace grpc {
class ChannelCredentials;
class ServerCredentials;
}  // namespace grpc

namespace millrace::node {

/// What both directions of connections prove themselves with.
struct Credentials {
  std::shared_ptr<grpc::ChannelCredentials> channel;
  std::shared_ptr<grpc::ServerCredentials> server;
};

/// Hears why a certificate was turned down, and which role the other node had; on a thread of gRPC.
using OnRefused = std::function<void(TlsRole other, const Error& why)>;

/// With `tls` mutual TLS 1.2 or newer: either side must have a certificate of the CA that names a
/// node of `cluster_id`; which node, the handshake judges. The files are read again when they
/// change.
Credentials make_credentials(const std::optional<PeerTls>& tls, const Uuid& cluster_id,
                             const OnRefused& refused);

}  // namespace millrace::node
