#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/random.h"
#include "tests/sim/cluster/stored_batches.h"

/// Damage below a process that runs, and a check of a replica's files beside the product's own.
namespace millrace::sim {

enum class Rot : std::uint8_t { kFlip, kZeroes, kMisplacedBlock, kSumDamaged, kSumLost };
inline constexpr std::array<std::string_view, 5> kRotNames{
    "bits flipped", "blocks zeroed", "blocks misplaced", "sums damaged", "sum files lost"};

/// Damages `batches[hit]`, and perhaps those behind it, but nothing behind the last one. The page
/// cache keeps the good bytes unless `is_cache_hit`. Nothing when no byte has changed.
std::optional<Rot> rot_batch(SimFileSystem& disk, Random& random, std::span<const StoredAt> batches,
                             std::size_t hit, bool is_cache_hit);

/// The first fault in the partition's segments as the device has them; nothing when all are whole.
std::optional<std::string> find_rot(SimFileSystem& disk, const std::string& topic,
                                    const TopicPartitionId& id);

}  // namespace millrace::sim
