#include "tests/sim/cluster/scrub/disk_rot.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/segment/sum.h"
#include "storage/whole_file.h"
#include "tests/sim/cluster/directory_actor.h"

namespace millrace::sim {
namespace {

using FileBytes = std::vector<std::uint8_t>;

constexpr std::uint64_t kBlockBytesMax = 512;

FileBytes on_device(SimFileSystem& disk, const std::string& path) {
  const auto bytes = storage::read_whole_file(disk, path, storage::OpenMode::kReadUncached);
  return bytes && *bytes ? **bytes : FileBytes();
}

std::string beside(const std::string& log_file, std::string_view suffix) {
  return log_file.substr(0, log_file.rfind('.')) + std::string(suffix);
}

/// Whether the segment is closed and its files are complete.
bool is_saved(SimFileSystem& disk, const std::string& log_file, const std::string& last_log_file) {
  return log_file != last_log_file && disk.exists(beside(log_file, ".index")).value_or(false);
}

/// Overwrites bytes of the file. Returns whether its content on the device changed.
bool replace(SimFileSystem& disk, const std::string& path, std::uint64_t position, ByteView bytes,
             bool is_cache_hit) {
  const FileBytes before = on_device(disk, path);
  return disk.overwrite(path, position, bytes, is_cache_hit) && on_device(disk, path) != before;
}

bool flip(SimFileSystem& disk, Random& random, const std::string& path, std::uint64_t position,
          bool is_cache_hit) {
  const FileBytes before = on_device(disk, path);
  if (position >= before.size()) return false;
  const std::array flipped{static_cast<std::uint8_t>(before[position] ^ (1U << random.below(8)))};
  return replace(disk, path, position, flipped, is_cache_hit);
}

}  // namespace

std::optional<Rot> rot_batch(SimFileSystem& disk, Random& random, std::span<const StoredAt> batches,
                             std::size_t hit, bool is_cache_hit) {
  const StoredAt& batch = batches[hit];
  const auto in_file = [&](const StoredAt& each) { return each.file == batch.file; };
  const auto first = std::ranges::find_if(batches, in_file);
  const StoredAt& last = *std::find_if(batches.rbegin(), batches.rend(), in_file);
  const std::uint64_t end = last.position + last.header.total_bytes();
  std::uint64_t position = batch.position + random.below(batch.header.total_bytes());
  const std::uint64_t count = std::min(1 + random.below(kBlockBytesMax), end - position);
  const auto kind =
      static_cast<Rot>(random.below(is_saved(disk, batch.file, batches.back().file) ? 5 : 3));
  bool has_changed = false;
  switch (kind) {
    case Rot::kFlip:
      has_changed = flip(disk, random, batch.file, position, is_cache_hit);
      break;
    case Rot::kZeroes:
      has_changed = replace(disk, batch.file, position, FileBytes(count), is_cache_hit);
      break;
    case Rot::kMisplacedBlock: {
      // Another batch that is copied to the start of this one passes the CRC check.
      if (random.chance(2, 3)) position = batch.position;
      const StoredAt& other = batches[random.below(batches.size())];
      const FileBytes source = on_device(disk, other.file);
      const auto size = std::min<std::uint64_t>(other.header.total_bytes(), end - position);
      has_changed = replace(disk, batch.file, position,
                            ByteView(source).subspan(other.position, size), is_cache_hit);
      break;
    }
    case Rot::kSumDamaged: {
      const auto entry = hit - static_cast<std::size_t>(first - batches.begin());
      position = entry * storage::kSumEntryBytes + random.below(storage::kSumEntryBytes);
      has_changed = flip(disk, random, beside(batch.file, ".sum"), position, is_cache_hit);
      break;
    }
    case Rot::kSumLost:
      has_changed = disk.remove_file(beside(batch.file, ".sum")).has_value();
      break;
  }
  return has_changed ? std::optional(kind) : std::nullopt;
}

std::optional<std::string> find_rot(SimFileSystem& disk, const std::string& topic,
                                    const TopicPartitionId& id) {
  const auto directory =
      fmt::format("{}/{}-{}/", DirectoryActor::kPath, topic, id.partition.value());
  auto logs = disk.files();
  std::erase_if(logs, [&](const auto& path) {
    return !path.starts_with(directory) || !path.ends_with(".log");
  });
  for (const std::string& path : logs) {
    const FileBytes bytes = on_device(disk, path);
    const auto sums = storage::decode_sums(on_device(disk, beside(path, ".sum")));
    std::size_t number = 0;
    for (std::size_t at = 0; at < bytes.size(); ++number) {
      const ByteView rest = ByteView(bytes).subspan(at);
      const auto header = kafka::parse_batch_header(rest);
      if (!header || !kafka::batch_crc_holds(*header, rest))
        return fmt::format("{} at byte {}", path, at);
      const storage::SumEntry sum{static_cast<std::uint32_t>(at), storage::sum_of(id, rest)};
      // Checksums reach the sum file only at a checkpoint.
      if (number < sums.size() ? sums[number] != sum : is_saved(disk, path, logs.back()))
        return fmt::format("the sum of {} at byte {}", path, at);
      at += header->total_bytes();
    }
  }
  return std::nullopt;
}

}  // namespace millrace::sim
