#pragma once

#include <sys/uio.h>

#include <algorithm>
#include <span>

#include "base/bytes.h"

namespace millrace::node {

/// A cursor over the bytes of a list of iovecs. Pure.
class IovecCursor {
 public:
  explicit IovecCursor(std::span<const iovec> all) : all_(all) { drop_empty(); }

  [[nodiscard]] bool empty() const { return all_.empty(); }

  /// Returns the rest of the first iovec if that is at least as large as `room`. Otherwise copies
  /// as many bytes as fit into `room`, and returns those. Returns the same bytes until skip() is
  /// called.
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
  std::size_t done_ = 0;  // bytes consumed of the first iovec
};

}  // namespace millrace::node
