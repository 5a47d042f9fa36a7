#include "inspect/substring.h"

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

namespace millrace::inspect {
namespace {

using ByteLanes = char __attribute__((vector_size(16)));

/// After a candidate, memmem() searches this many positions, which bounds the cost of its setup.
constexpr std::size_t kCandidatePositions = 512;

ByteLanes load_lanes(const char* at) {
  ByteLanes lanes;
  std::memcpy(&lanes, at, sizeof lanes);
  return lanes;
}

bool memmem_finds(std::string_view text, std::string_view needle) {
  return text.size() >= needle.size() &&
         ::memmem(text.data(), text.size(), needle.data(), needle.size()) != nullptr;
}

}  // namespace

bool has_substring(std::string_view text, std::string_view needle) {
  if (needle.empty()) return true;
  const std::size_t last = needle.size() - 1;
  const std::array<char, 3> probes{needle[0], needle[last / 2], needle[last]};
  const auto candidates_at = [&](const char* at) {
    return (load_lanes(at) == probes[0]) & (load_lanes(at + last / 2) == probes[1]) &
           (load_lanes(at + last) == probes[2]);
  };
  constexpr std::size_t kStep = 2 * sizeof(ByteLanes);
  std::size_t position = 0;
  while (position + last + kStep <= text.size()) {
    const char* const at = text.data() + position;
    const auto halves = std::bit_cast<std::array<std::uint64_t, 2>>(
        candidates_at(at) | candidates_at(at + sizeof(ByteLanes)));
    if ((halves[0] | halves[1]) == 0) {
      position += kStep;
      continue;
    }
    if (memmem_finds(text.substr(position, kCandidatePositions + last), needle)) return true;
    position += kCandidatePositions;
  }
  return position < text.size() && memmem_finds(text.substr(position), needle);
}

}  // namespace millrace::inspect
