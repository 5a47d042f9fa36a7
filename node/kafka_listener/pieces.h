#pragma once

#include <sys/uio.h>

#include <algorithm>
#include <span>

#include "base/bytes.h"

namespace millrace::node {

/// Goes through pieces of memory in order. Pure.
class Pieces {
 public:
  explicit Pieces(std::span<const iovec> all) : all_(all) { drop_empty(); }

  [[nodiscard]] bool empty() const { return all_.empty(); }

  /// The rest of the first piece if that fills `room`, else as much as does, copied there. The same
  /// bytes again until skip().
  [[nodiscard]] ByteView next(MutableByteView room) const {
    const auto first = rest_of(0);
    if (first.size() >= room.size()) return first;
    std::size_t used = 0;
    for (std::size_t i = 0; i < all_.size() && used < room.size(); ++i) {
      const auto piece = rest_of(i);
      const auto part = std::min(piece.size(), room.size() - used);
      std::copy_n(piece.data(), part, room.data() + used);
      used += part;
    }
    return room.first(used);
  }

  void skip(std::size_t count) {
    done_ += count;
    drop_empty();
  }

 private:
  [[nodiscard]] ByteView rest_of(std::size_t index) const {
    const auto& piece = all_[index];
    const std::size_t from = index == 0 ? done_ : 0;
    return {static_cast<const std::uint8_t*>(piece.iov_base) + from, piece.iov_len - from};
  }
  void drop_empty() {
    while (!all_.empty() && done_ >= all_.front().iov_len) {
      done_ -= all_.front().iov_len;
      all_ = all_.subspan(1);
    }
  }

  std::span<const iovec> all_;
  std::size_t done_ = 0;  // of the first piece
};

}  // namespace millrace::node
