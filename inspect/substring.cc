#include "inspect/substring.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>

namespace millrace::inspect {
namespace {

using ByteLanes = char __attribute__((vector_size(16)));

constexpr std::size_t kStep = 2 * sizeof(ByteLanes);
constexpr char kLowerCaseBit = 0x20;
/// After a candidate, memmem() searches this many positions, which bounds the cost of its setup.
constexpr std::size_t kMemmemPositions = 512;

ByteLanes load_lanes(const char* at) {
  ByteLanes lanes;
  std::memcpy(&lanes, at, sizeof lanes);
  return lanes;
}

bool memmem_finds(std::string_view text, std::string_view needle) {
  return text.size() >= needle.size() &&
         ::memmem(text.data(), text.size(), needle.data(), needle.size()) != nullptr;
}

bool finds_ignoring_case(std::string_view text, std::string_view needle) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c | kLowerCaseBit : c; };
  return !std::ranges::search(text, needle, {}, lower, lower).empty();
}

/// Compares three bytes of the needle at many positions at once. `finds` checks the candidates.
template <char kIgnoredBits, std::size_t kCandidatePositions>
bool search_candidates(std::string_view text, std::string_view needle, auto finds) {
  if (needle.empty()) return true;
  const std::size_t last = needle.size() - 1;
  const auto probe = [&](std::size_t at) { return static_cast<char>(needle[at] | kIgnoredBits); };
  const std::array<char, 3> probes{probe(0), probe(last / 2), probe(last)};
  const auto load = [](const char* at) { return load_lanes(at) | kIgnoredBits; };
  const auto candidates_at = [&](const char* at) {
    return (load(at) == probes[0]) & (load(at + last / 2) == probes[1]) &
           (load(at + last) == probes[2]);
  };
  std::size_t position = 0;
  while (position + last + kStep <= text.size()) {
    const char* const at = text.data() + position;
    const auto halves = std::bit_cast<std::array<std::uint64_t, 2>>(
        candidates_at(at) | candidates_at(at + sizeof(ByteLanes)));
    if ((halves[0] | halves[1]) == 0) {
      position += kStep;
      continue;
    }
    if (finds(text.substr(position, kCandidatePositions + last), needle)) return true;
    position += kCandidatePositions;
  }
  return position < text.size() && finds(text.substr(position), needle);
}

}  // namespace

bool has_substring(std::string_view text, std::string_view needle) {
  return search_candidates<0, kMemmemPositions>(text, needle, memmem_finds);
}

bool has_substring_ignoring_case(std::string_view text, std::string_view needle) {
  return search_candidates<kLowerCaseBit, kStep>(text, needle, finds_ignoring_case);
}

}  // namespace millrace::inspect
