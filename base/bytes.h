#pragma once

#include <absl/container/inlined_vector.h>

#include <array>
#include <bit>
#include <concepts>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"

namespace millrace {

/// Bytes that somebody else owns and that outlive the call.
using ByteView = std::span<const std::uint8_t>;
using MutableByteView = std::span<std::uint8_t>;

inline ByteView as_bytes(std::string_view text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}
inline std::string_view as_text(ByteView bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// Converts between the processor's byte order and big-endian, in either direction.
template <std::integral T>
constexpr T swap_be(T value) {
  static_assert(std::endian::native == std::endian::little);
  if constexpr (sizeof(T) == 8) {
    return static_cast<T>(__builtin_bswap64(static_cast<std::uint64_t>(value)));
  } else if constexpr (sizeof(T) == 4) {
    return static_cast<T>(__builtin_bswap32(static_cast<std::uint32_t>(value)));
  } else if constexpr (sizeof(T) == 2) {
    return static_cast<T>(__builtin_bswap16(static_cast<std::uint16_t>(value)));
  } else {
    return value;
  }
}

/// Big-endian integers, as Kafka's protocol and files have them. Requires: sizeof(T) bytes at `at`.
template <std::integral T>
T load_be(const std::uint8_t* at) {
  T value = 0;
  std::memcpy(&value, at, sizeof(T));
  return swap_be(value);
}
template <std::integral T>
void store_be(std::uint8_t* at, T value) {
  const T swapped = swap_be(value);
  std::memcpy(at, &swapped, sizeof(T));
}

/// Immutable bytes with shared ownership: a view plus whatever keeps it alive. Copies are cheap,
/// and a slice keeps the whole block alive. May be read from any thread.
class SharedBytes {
 public:
  SharedBytes() = default;
  /// Shares a view into memory that `owner` keeps alive.
  SharedBytes(std::shared_ptr<const void> owner, ByteView view)
      : owner_(std::move(owner)), view_(view) {}

  static SharedBytes own(std::vector<std::uint8_t> bytes) {
    auto owner = std::make_shared<const std::vector<std::uint8_t>>(std::move(bytes));
    const ByteView view(*owner);
    return {std::move(owner), view};
  }
  /// Takes one allocation. `fill` has to write every byte of the MutableByteView that it gets.
  template <class Fill>
  static SharedBytes make(std::size_t size, Fill fill) {
    auto owner = std::make_shared_for_overwrite<std::uint8_t[]>(size);
    const MutableByteView view(owner.get(), size);
    fill(view);
    return {std::move(owner), view};
  }
  static SharedBytes copy_of(ByteView bytes) { return own({bytes.begin(), bytes.end()}); }

  [[nodiscard]] ByteView view() const { return view_; }
  [[nodiscard]] const std::uint8_t* data() const { return view_.data(); }
  [[nodiscard]] std::size_t size() const { return view_.size(); }
  [[nodiscard]] bool empty() const { return view_.empty(); }

  /// Requires: first + count <= size().
  [[nodiscard]] SharedBytes slice(std::size_t first, std::size_t count) const {
    CHECK(first <= view_.size() && count <= view_.size() - first);
    return {owner_, view_.subspan(first, count)};
  }
  [[nodiscard]] SharedBytes slice(std::size_t first) const {
    return slice(first, view_.size() - first);
  }

  friend bool operator==(const SharedBytes& a, const SharedBytes& b) {
    return as_text(a.view_) == as_text(b.view_);
  }

 private:
  std::shared_ptr<const void> owner_;
  ByteView view_;
};

/// A sequence of shared slices that reads as one run of bytes: what a response or a run of batches
/// is until a socket or a file gathers it.
class BytesChain {
 public:
  BytesChain() = default;
  explicit BytesChain(SharedBytes piece) { append(std::move(piece)); }
  BytesChain(const BytesChain&) = default;
  BytesChain& operator=(const BytesChain&) = default;
  /// `other` is empty afterwards.
  BytesChain(BytesChain&& other) noexcept
      : few_(std::move(other.few_)),
        many_(std::move(other.many_)),
        count_(std::exchange(other.count_, 0)),
        bytes_(std::exchange(other.bytes_, 0)) {}
  BytesChain& operator=(BytesChain&& other) noexcept {
    if (this == &other) return *this;
    few_ = std::move(other.few_);
    many_ = std::move(other.many_);
    count_ = std::exchange(other.count_, 0);
    bytes_ = std::exchange(other.bytes_, 0);
    return *this;
  }
  ~BytesChain() = default;

  void append(SharedBytes piece) {
    if (piece.empty()) return;
    bytes_ += piece.size();
    if (count_++ < kFew) {
      few_[count_ - 1] = std::move(piece);
      return;
    }
    if (many_.empty()) {
      many_.reserve(4 * kFew);
      for (SharedBytes& each : few_) many_.push_back(std::move(each));
    }
    many_.push_back(std::move(piece));
  }
  void append(BytesChain&& chain) {
    BytesChain taken(std::move(chain));
    SharedBytes* const first = taken.count_ > kFew ? taken.many_.data() : taken.few_.data();
    for (SharedBytes& piece : std::span(first, taken.count_)) append(std::move(piece));
  }
  /// Requires: `chain` is another one.
  void append(const BytesChain& chain) {
    for (const auto& piece : chain.pieces()) append(piece);
  }

  /// Valid until the chain is changed or moved.
  [[nodiscard]] std::span<const SharedBytes> pieces() const {
    return {count_ > kFew ? many_.data() : few_.data(), count_};
  }
  /// The pieces for a gathering write.
  [[nodiscard]] absl::InlinedVector<ByteView, 4> views() const {
    absl::InlinedVector<ByteView, 4> views;
    views.reserve(pieces().size());
    for (const auto& piece : pieces()) views.push_back(piece.view());
    return views;
  }
  /// Total bytes of all pieces.
  [[nodiscard]] std::size_t size() const { return bytes_; }
  [[nodiscard]] bool empty() const { return bytes_ == 0; }
  [[nodiscard]] std::vector<std::uint8_t> flatten() const {
    std::vector<std::uint8_t> all;
    all.reserve(bytes_);
    for (const auto& piece : pieces())
      all.insert(all.end(), piece.view().begin(), piece.view().end());
    return all;
  }

  /// Equal when the bytes are, however they are cut.
  friend bool operator==(const BytesChain& a, const BytesChain& b) {
    return a.bytes_ == b.bytes_ && a.flatten() == b.flatten();
  }

 private:
  /// An appended batch has two pieces: its new header and the rest.
  static constexpr std::size_t kFew = 2;

  // All pieces are in one of these two. An absl::InlinedVector takes much longer to move.
  std::array<SharedBytes, kFew> few_;
  std::vector<SharedBytes> many_;
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace millrace
