#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "base/ids.h"

namespace millrace::broker {

/// Returns the checksum with which a follower verifies that the batches in `run` belong to
/// partition `id`. It is a CRC-32C over the checksums (storage/segment/sum.h) of the
/// batch headers, which hold offsets, epochs and the CRCs of the records. If `run` ends in bytes
/// that are not a whole batch, only their length is included.
std::uint32_t batches_checksum(const TopicPartitionId& id, ByteView run);

}  // namespace millrace::broker
