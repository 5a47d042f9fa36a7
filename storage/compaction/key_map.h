#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"

namespace millrace::storage {

/// The last offset of each key in one part of a log, in bounded memory: 16 bytes a key, of which 12
/// are a hash that replaces the key. Among ten million keys, a collision has a probability below
/// 1e-14. A producer that forces a collision gains nothing: it could as well delete one of the
/// keys.
class KeyMap {
 public:
  static constexpr std::size_t kSlotBytes = 16;

  /// For offsets from `base` on. Takes memory for `keys_wanted`, but at most `bytes_max`.
  /// Requires: bytes_max >= kBytesMin.
  KeyMap(Offset base, std::uint64_t keys_wanted, std::size_t bytes_max);
  static constexpr std::size_t kBytesMin = 1024;

  /// Stores that `key` has a record at `offset`. Returns false, and changes nothing, if the map is
  /// full or `offset` is too far from the base. Requires: offsets increase from call to call.
  [[nodiscard]] bool put(ByteView key, Offset offset);

  /// The last offset of `key`; kNoOffset when it is not there.
  [[nodiscard]] Offset last(ByteView key) const;

  [[nodiscard]] std::size_t size() const { return size_; }

 private:
  struct Slot {
    std::uint64_t hash = 0;
    std::uint32_t more_hash = 0;
    std::uint32_t number = 0;  // offset less the base, plus one; 0: free
  };
  static_assert(sizeof(Slot) == kSlotBytes);

  /// Returns the index of the key's slot, or of the free slot that it would get.
  [[nodiscard]] std::size_t find(ByteView key, Slot& wanted) const;

  Offset base_;
  std::vector<Slot> slots_;
  std::size_t size_max_;
  std::size_t size_ = 0;
};

}  // namespace millrace::storage
