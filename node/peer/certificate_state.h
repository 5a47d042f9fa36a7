#pragma once

#include "node/peer/peer_counters.h"
#include "node/peer/tls_files.h"
#include "node/tls/certificate_expiry.h"

namespace millrace::node {

/// What an operator has to know at `now` of the certificate `in_use`. `complaint` is what
/// read_tls_files says of its files; empty when they are in order. Pure.
CertificateSample judge_certificate(const TlsTexts& in_use, const std::string& complaint,
                                    TimestampMs now);
/// The same for the certificate that a listener shows to clients.
CertificateSample judge_certificate(const CertificateExpiry& in_use, TimestampMs now);

}  // namespace millrace::node
