#pragma once

#include <cstdint>

namespace millrace::broker {

/// The parts of a shard that ask partitions as clients do. The highest byte of a token names who
/// gets the answer.
enum class TokenOwner : std::uint8_t {
  kClientRequests = 0,
  kGroups,
  kGroupLogs,
  kGroupArchive,
  kTransactionLogs,
  kMarkers,
};

inline constexpr int kTokenOwnerShift = 56;

[[nodiscard]] constexpr TokenOwner owner_of_token(std::uint64_t token) {
  return static_cast<TokenOwner>(token >> kTokenOwnerShift);
}

/// Gives out the tokens of one owner.
class Tokens {
 public:
  explicit Tokens(TokenOwner owner)
      : last_(static_cast<std::uint64_t>(owner) << kTokenOwnerShift) {}
  std::uint64_t next() { return ++last_; }

 private:
  std::uint64_t last_;
};

}  // namespace millrace::broker
