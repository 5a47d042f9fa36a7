#pragma once

#include "base/result.h"
#include "storage/tier/tier_index.h"

namespace millrace::storage {

inline constexpr std::uint32_t kTierIndexBytesMax = 64 << 20;

/// `entry` says where the index will be stored. Sets `entry.stored_bytes`.
BytesChain encode_index(const TierIndex& index, TierEntry& entry);

/// Also checks that the index covers the offsets of `entry`. Errors: kCorrupt, kUnsupportedVersion.
Result<TierIndex> decode_index(const SharedBytes& stored, const TierEntry& entry);

}  // namespace millrace::storage
