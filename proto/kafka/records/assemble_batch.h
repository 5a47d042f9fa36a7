#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.h"
#include "proto/kafka/records/batch_header.h"

namespace millrace::kafka {

/// Joins a header and a body into one batch, and computes its length and CRC. All other fields are
/// written as given. Requires: `body` is compressed as the header's attributes say.
std::vector<std::uint8_t> assemble_batch(BatchHeader header, ByteView body);

}  // namespace millrace::kafka
