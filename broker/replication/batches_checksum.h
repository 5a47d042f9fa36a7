#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "base/ids.h"

namespace millrace::broker {

/// Returns the checksum that binds consecutive batches to their partition between nodes: CRC-32C
/// over the checksums (storage/sum.h) of the batch headers, which hold offsets, epochs and the CRCs
/// of the records. From the first bytes that are not a whole batch on, only the length is included.
std::uint32_t batches_checksum(const TopicPartitionId& id, ByteView run);

}  // namespace millrace::broker
