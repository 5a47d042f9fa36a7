#pragma once

#include <optional>

#include "base/ids.h"
#include "node/peer/identity.h"

namespace millrace::node {

/// What is in the files of a node's certificate.
struct TlsTexts {
  std::string certificate;  // with those between it and the CA
  std::string key;
  std::string ca;
  TimestampMs begins_at;       // of the certificate
  TimestampMs expires_at;      // the first end among the certificate and those that vouch for it
  bool ca_ends_first = false;  // it is not the end of the certificate itself

  friend bool operator==(const TlsTexts&, const TlsTexts&) = default;
};

/// Reads files with which a node can speak: the key fits, the certificate is in force, comes from
/// the CA, names this node of this cluster, and is good for a server and for a client. Errors:
/// kInvalidConfig, one sentence that names the file and says what to do.
Result<TlsTexts> read_tls_files(const PeerTls& files, const CertifiedName& self, TimestampMs now);

/// Like read_tls_files, but skips the checks while the files equal `in_use` and that is in force.
Result<TlsTexts> reload_tls_files(const PeerTls& files, const CertifiedName& self,
                                  const TlsTexts& in_use, TimestampMs now);

/// The checks of read_tls_files for a node that is not to start. Before its directory is formatted
/// it has no `cluster_id` and belongs to the cluster that its certificate names.
Status check_tls_files(const PeerTls& files, NodeId node, const std::optional<Uuid>& cluster_id,
                       TimestampMs now);

}  // namespace millrace::node
