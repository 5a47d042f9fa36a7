#include "inspect/required_words.h"

#include <re2/filtered_re2.h>

#include <algorithm>
#include <numeric>
#include <string_view>

namespace millrace::inspect {

namespace {

constexpr int kWordBytesMin = 2;
constexpr std::size_t kWordBytesMax = 24;
constexpr std::size_t kAtomsMax = 256;

/// Returns the longest part of a lower-case text that only ASCII can match. Unicode has further
/// forms of k and s.
std::string longest_ascii_word(std::string_view text) {
  std::string_view longest;
  std::size_t length = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    length = byte >= 0x80 || byte == 'k' || byte == 's' ? 0 : length + 1;
    if (length > longest.size()) longest = text.substr(i + 1 - length, length);
  }
  return std::string(longest.substr(0, kWordBytesMax));
}

}  // namespace

// RE2 derives a condition of AND and OR over texts, its atoms. The shortest atoms are assumed to be
// present for as long as the condition stays false. A match then needs one of the others.
std::vector<std::string> required_words(const std::string& pattern) {
  re2::FilteredRE2 condition(kWordBytesMin);
  // With a single pattern, RE2 can prune all inputs of an AND, which then never becomes true.
  for (int copies = 0, id = 0; copies < 2; ++copies) {
    if (condition.Add(pattern, RE2::Quiet, &id) != RE2::NoError) return {};
  }
  std::vector<std::string> atoms;
  condition.Compile(&atoms);
  std::vector<int> present;
  const auto is_satisfied = [&] {
    std::vector<int> patterns;
    condition.AllPotentials(present, &patterns);
    return !patterns.empty();
  };
  if (atoms.size() > kAtomsMax || is_satisfied()) return {};
  std::ranges::transform(atoms, atoms.begin(), longest_ascii_word);
  std::vector<std::size_t> order(atoms.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [&](std::size_t atom) { return atoms[atom].size(); });
  std::vector<std::string> words;
  for (const std::size_t atom : order) {
    present.push_back(static_cast<int>(atom));
    if (!is_satisfied()) continue;
    present.pop_back();
    if (atoms[atom].size() < kWordBytesMin || words.size() == kRequiredWordsMax) return {};
    words.push_back(atoms[atom]);
  }
  return words;
}

}  // namespace millrace::inspect
