#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"

namespace millrace::storage {

/// Stands for a key in a KeyMap.
struct KeyHash {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
};
KeyHash hash_key(ByteView key);

/// How a KeyMap places its keys.
struct KeyMapLayout {
  /// The highest share of slots in use. The higher it is, the more slots a look-up probes.
  double load_max = 0.9;
  /// A producer that does not know this value cannot choose keys that crowd into adjacent slots.
  std::uint64_t salt = 0;
};

/// The last offset of each key in one part of a log, in bounded memory: 16 bytes a key, of which 12
/// are a hash that replaces the key. Among ten million keys, a collision has a probability below
/// 1e-14. A producer that forces a collision gains nothing: it could as well delete one of the
/// keys.
class KeyMap {
 public:
  static constexpr std::size_t kSlotBytes = 16;

  /// For offsets from `base` on. Takes memory for `keys_wanted`, but at most `bytes_max`.
  /// Requires: bytes_max >= kBytesMin.
  KeyMap(Offset base, std::uint64_t keys_wanted, std::size_t bytes_max, KeyMapLayout layout = {});
  static constexpr std::size_t kBytesMin = 1024;

  /// Stores that `key` has a record at `offset`, unless a later one is known. Returns false, and
  /// changes nothing, if the map is full, or `offset` is below the base or too far above it.
  [[nodiscard]] bool put(KeyHash key, Offset offset);
  [[nodiscard]] bool put(ByteView key, Offset offset) { return put(hash_key(key), offset); }

  /// The last offset of `key`; kNoOffset when it is not there.
  [[nodiscard]] Offset last(KeyHash key) const;
  [[nodiscard]] Offset last(ByteView key) const { return last(hash_key(key)); }

  /// Lets the processor load the key's slot ahead of put() or last().
  void prefetch(KeyHash key) const { __builtin_prefetch(&slots_[first_slot(key)]); }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t bytes() const { return slots_.size() * kSlotBytes; }

 private:
  struct Slot {
    std::uint64_t hash = 0;
    std::uint32_t more_hash = 0;
    std::uint32_t number = 0;  // offset less the base, plus one; 0: free
  };
  static_assert(sizeof(Slot) == kSlotBytes);

  /// The upper bits of the hash's low half, which are not stored, spread the keys evenly over any
  /// number of slots.
  [[nodiscard]] std::size_t first_slot(KeyHash key) const {
    const auto spread = static_cast<unsigned __int128>(key.low * multiplier_) * slots_.size();
    return static_cast<std::size_t>(spread >> 64);
  }
  /// Returns the index of the key's slot, or of the free slot that it would get.
  [[nodiscard]] std::size_t find(KeyHash key) const;

  Offset base_;
  std::uint64_t multiplier_;  // odd
  std::vector<Slot> slots_;
  std::size_t size_max_;
  std::size_t size_ = 0;
};

}  // namespace millrace::storage
