#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/random.h"
#include "tests/sim/cluster/stored_batches.h"

/// Corrupts the files of a running broker, and checks a replica's files independently of the
/// product's own checks.
namespace millrace::sim {

enum class Rot : std::uint8_t { kFlip, kZeroes, kMisplacedBlock, kSumDamaged, kSumLost };
inline constexpr std::array<std::string_view, 5> kRotNames{
    "bits flipped", "blocks zeroed", "blocks misplaced", "sums damaged", "sum files lost"};

/// Corrupts `batches[hit]` and perhaps later batches, but no byte after the last one. The page
/// cache keeps the good bytes unless `is_cache_hit`. Returns nullopt if no byte changed.
std::optional<Rot> rot_batch(SimFileSystem& disk, Random& random, std::span<const StoredAt> batches,
                             std::size_t hit, bool is_cache_hit);

/// Describes the first corruption in the partition's segments on the device. Returns nullopt if all
/// are intact.
std::optional<std::string> find_rot(SimFileSystem& disk, const std::string& topic,
                                    const TopicPartitionId& id);

}  // namespace millrace::sim
