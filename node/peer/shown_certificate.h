#pragma once

#include <string_view>

#include "node/peer/identity.h"
#include "security/certificate_chain.h"

namespace millrace::node {

/// The certificates that another node presents in a TLS handshake, as PEM.
struct ShownCertificate {
  std::string_view certificate;
  std::string_view chain;  // the intermediates; may include `certificate` itself
};

/// Checks that `shown` is the certificate of a node of `cluster_id`, chains to a certificate in
/// `ca`, and may be used in `role`, the role of the other node. This is the only verification of a
/// certificate: gRPC's own would report that the handshake failed, but not why. Errors:
/// kInvalidConfig, one sentence that names the node and says what to do.
Status check_shown_certificate(const ShownCertificate& shown, std::string_view ca,
                               const Uuid& cluster_id, TlsRole role, TimestampMs now);

}  // namespace millrace::node
