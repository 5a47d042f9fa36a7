#pragma once

#include <string>

#include "base/clock.h"

namespace millrace::node {

/// When clients will no longer accept what a listener shows them.
struct CertificateExpiry {
  std::string listener;
  TimestampMs expires_at;
  TimestampMs begins_at;
  std::string complaint;  // why its files were not taken at the last look; empty: they were
  std::string doubt{};    // why some clients may refuse the certificate in use
};

}  // namespace millrace::node
