#pragma once

#include <string_view>

#include "node/peer/identity.h"
#include "security/certificate_chain.h"

namespace millrace::node {

/// What another node shows in a handshake, as PEM.
struct ShownCertificate {
  std::string_view certificate;
  std::string_view chain;  // those between it and the CA; it may be among them
};

/// Whether `shown` is the certificate of a node of `cluster_id`, comes from one of the certificates
/// in `ca`, and may be used in `role`, which is that of the other node. This is all that is
/// verified of a certificate: gRPC alone would say that the handshake failed, and not why. Errors:
/// kInvalidConfig, one sentence that names the node and says what to do.
Status check_shown_certificate(const ShownCertificate& shown, std::string_view ca,
                               const Uuid& cluster_id, TlsRole role, TimestampMs now);

}  // namespace millrace::node
