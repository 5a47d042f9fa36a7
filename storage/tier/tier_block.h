#pragma once

#include "proto/kafka/records/zstd_compressor.h"
#include "storage/aborted_index.h"
#include "storage/segment/read_plan.h"
#include "storage/tier/tier_index.h"

namespace millrace::storage {

/// Whole batches of a data object, which are checked and decompressed together.
struct TierBlock {
  SharedBytes batches;
  std::vector<AbortedTransaction> aborted{};  // those that overlap the batches

  [[nodiscard]] std::uint64_t memory_bytes() const {
    return batches.size() + aborted.size() * sizeof(AbortedTransaction);
  }
};

/// `entry` says where the block will be stored. Sets `entry.stored_bytes`.
BytesChain encode_block(const TierBlock& block, TierEntry& entry, kafka::ZstdCompressor& zstd);

/// The result shares no memory with `stored`. Errors: kCorrupt, kUnsupportedVersion.
Result<TierBlock> decode_block(const SharedBytes& stored, const TierEntry& entry);

/// Returns a copy of the batches that a local read with the plan's offsets and sizes would return.
ReadResult read_block(const TierBlock& block, const ReadPlan& plan);

}  // namespace millrace::storage
