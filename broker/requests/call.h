#pragma once

#include <cstdint>

#include "broker/ports.h"

namespace millrace::broker {

struct ApiEntry;

/// A client's request whose header has been decoded, with the data needed to respond to it.
struct Call {
  RequestId id;
  RequestContext context;
  const ApiEntry* api = nullptr;
  std::int16_t version = 0;
  std::int32_t correlation_id = 0;
  std::size_t charged_bytes = 0;  // see Reply::charged_bytes
};

}  // namespace millrace::broker
