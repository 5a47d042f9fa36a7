#pragma once

#include <array>
#include <bit>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/result.h"

namespace millrace {

class Random;

/// 128 bits, as Kafka identifies topics, directories and clusters. Its text form is 22 characters
/// of URL-safe base64 without padding.
class Uuid {
 public:
  static constexpr std::size_t kBytes = 16;

  /// The zero id, which Kafka reserves for "none".
  constexpr Uuid() = default;
  constexpr explicit Uuid(std::array<std::uint8_t, kBytes> bytes) : bytes_(bytes) {}

  /// A version 4 id whose text does not begin with '-' (it would read as a command-line flag).
  [[nodiscard]] static Uuid random(Random& random);

  /// Errors: kInvalidArgument when `text` is not 22 characters of URL-safe base64.
  static Result<Uuid> parse(std::string_view text);

  [[nodiscard]] std::string to_string() const;
  [[nodiscard]] constexpr const std::array<std::uint8_t, kBytes>& bytes() const { return bytes_; }
  [[nodiscard]] constexpr bool is_zero() const { return *this == Uuid(); }

  /// Ids are ordered by their bytes. Comparing them as two words saves a call of memcmp.
  friend constexpr std::strong_ordering operator<=>(const Uuid& a, const Uuid& b) {
    if (a.word(0) != b.word(0)) return swap_be(a.word(0)) <=> swap_be(b.word(0));
    if (a.word(1) != b.word(1)) return swap_be(a.word(1)) <=> swap_be(b.word(1));
    return std::strong_ordering::equal;
  }
  friend constexpr bool operator==(const Uuid& a, const Uuid& b) {
    return a.word(0) == b.word(0) && a.word(1) == b.word(1);
  }

  template <class H>
  friend H AbslHashValue(H state, const Uuid& id) {
    return H::combine(std::move(state), id.word(0), id.word(1));
  }

 private:
  [[nodiscard]] constexpr std::uint64_t word(std::size_t index) const {
    return std::bit_cast<std::array<std::uint64_t, 2>>(bytes_)[index];
  }

  std::array<std::uint8_t, kBytes> bytes_{};
};

/// A Uuid with a meaning; see Strong for why the meanings do not mix.
template <class Tag>
class StrongUuid {
 public:
  constexpr StrongUuid() = default;
  constexpr explicit StrongUuid(Uuid uuid) : uuid_(uuid) {}

  [[nodiscard]] constexpr const Uuid& uuid() const { return uuid_; }
  [[nodiscard]] constexpr bool is_zero() const { return uuid_.is_zero(); }
  [[nodiscard]] std::string to_string() const { return uuid_.to_string(); }

  friend constexpr auto operator<=>(const StrongUuid&, const StrongUuid&) = default;
  friend constexpr bool operator==(const StrongUuid&, const StrongUuid&) = default;

  template <class H>
  friend H AbslHashValue(H state, const StrongUuid& id) {
    return H::combine(std::move(state), id.uuid_);
  }

 private:
  Uuid uuid_;
};

}  // namespace millrace
