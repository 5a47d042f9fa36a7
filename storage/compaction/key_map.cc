#include "storage/compaction/key_map.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>

#include "base/check.h"

namespace millrace::storage {

namespace {

/// The highest share of slots in use: above it, a look-up probes too many slots.
constexpr double kLoadMax = 0.9;

}  // namespace

KeyMap::KeyMap(Offset base, std::uint64_t keys_wanted, std::size_t bytes_max) : base_(base) {
  CHECK(bytes_max >= kBytesMin);
  const double wanted = (static_cast<double>(keys_wanted) + 1) / kLoadMax + 1;
  const std::size_t slots_max = bytes_max / kSlotBytes;
  slots_.resize(wanted < static_cast<double>(slots_max) ? static_cast<std::size_t>(wanted)
                                                        : slots_max);
  size_max_ = std::min(static_cast<std::size_t>(static_cast<double>(slots_.size()) * kLoadMax),
                       slots_.size() - 1);
}

std::size_t KeyMap::find(ByteView key, Slot& wanted) const {
  const XXH128_hash_t hash = XXH3_128bits(key.data(), key.size());
  wanted.hash = hash.high64;
  wanted.more_hash = static_cast<std::uint32_t>(hash.low64);
  // The upper bits of the hash's low half, which are not stored, spread the keys evenly over any
  // number of slots.
  const auto spread = static_cast<unsigned __int128>(hash.low64) * slots_.size();
  auto at = static_cast<std::size_t>(spread >> 64);
  while (slots_[at].number != 0 &&
         (slots_[at].hash != wanted.hash || slots_[at].more_hash != wanted.more_hash)) {
    at = at + 1 == slots_.size() ? 0 : at + 1;
  }
  return at;
}

bool KeyMap::put(ByteView key, Offset offset) {
  const std::int64_t number = offset - base_ + 1;
  CHECK(number > 0);
  if (number > UINT32_MAX) return false;
  Slot wanted;
  const std::size_t at = find(key, wanted);
  if (slots_[at].number == 0) {
    if (size_ == size_max_) return false;
    ++size_;
  }
  wanted.number = static_cast<std::uint32_t>(number);
  slots_[at] = wanted;
  return true;
}

Offset KeyMap::last(ByteView key) const {
  Slot wanted;
  const Slot& found = slots_[find(key, wanted)];
  return found.number == 0 ? kNoOffset : base_ + (std::int64_t{found.number} - 1);
}

}  // namespace millrace::storage
