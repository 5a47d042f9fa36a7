#include "storage/compaction/key_map.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>

#include "base/check.h"

namespace millrace::storage {

KeyHash hash_key(ByteView key) {
  const XXH128_hash_t hash = XXH3_128bits(key.data(), key.size());
  return {hash.high64, hash.low64};
}

KeyMap::KeyMap(Offset base, std::uint64_t keys_wanted, std::size_t bytes_max, KeyMapLayout layout)
    : base_(base), multiplier_((layout.salt * 0x9E3779B97F4A7C15) | 1) {
  CHECK(bytes_max >= kBytesMin);
  const double wanted = (static_cast<double>(keys_wanted) + 1) / layout.load_max + 1;
  const std::size_t slots_max = bytes_max / kSlotBytes;
  slots_.resize(wanted < static_cast<double>(slots_max) ? static_cast<std::size_t>(wanted)
                                                        : slots_max);
  size_max_ =
      std::min(static_cast<std::size_t>(static_cast<double>(slots_.size()) * layout.load_max),
               slots_.size() - 1);
}

std::size_t KeyMap::find(KeyHash key) const {
  const auto more_hash = static_cast<std::uint32_t>(key.low);
  std::size_t at = first_slot(key);
  while (slots_[at].number != 0 &&
         (slots_[at].hash != key.high || slots_[at].more_hash != more_hash)) {
    at = at + 1 == slots_.size() ? 0 : at + 1;
  }
  return at;
}

bool KeyMap::put(KeyHash key, Offset offset) {
  const std::int64_t number = offset - base_ + 1;
  if (number <= 0 || number > UINT32_MAX) return false;
  Slot& slot = slots_[find(key)];
  if (slot.number == 0) {
    if (size_ == size_max_) return false;
    ++size_;
  }
  slot = {key.high, static_cast<std::uint32_t>(key.low),
          std::max(slot.number, static_cast<std::uint32_t>(number))};
  return true;
}

Offset KeyMap::last(KeyHash key) const {
  const Slot& found = slots_[find(key)];
  return found.number == 0 ? kNoOffset : base_ + (std::int64_t{found.number} - 1);
}

}  // namespace millrace::storage
