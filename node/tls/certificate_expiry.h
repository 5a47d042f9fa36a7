#pragma once

#include <string>

#include "base/clock.h"

namespace millrace::node {

/// The validity period and the problems of a listener's certificate.
struct CertificateExpiry {
  std::string listener;
  TimestampMs expires_at;
  TimestampMs begins_at;
  std::string file_error;        // why the last reload failed; empty if it succeeded
  std::string client_warning{};  // why some clients may refuse the certificate in use
};

}  // namespace millrace::node
