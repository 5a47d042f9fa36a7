#pragma once

#include "node/peer/peer_counters.h"
#include "node/peer/tls_files.h"
#include "node/tls/certificate_expiry.h"

namespace millrace::node {

/// Returns the state of the certificate `in_use` at `now`, for the operator. `file_error` is the
/// error of read_tls_files; empty if the files are valid. Pure.
CertificateSample evaluate_certificate(const TlsTexts& in_use, const std::string& file_error,
                                       TimestampMs now);
/// The same for the certificate that a listener shows to clients.
CertificateSample evaluate_certificate(const CertificateExpiry& in_use, TimestampMs now);

}  // namespace millrace::node
