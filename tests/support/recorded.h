#pragma once

#include <cstdlib>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"

/// Bytes as released programs wrote them, in text that a review can read: one line a piece, its
/// name and its bytes as hexadecimal digits.
namespace millrace::recorded {

using Bytes = std::vector<std::uint8_t>;
using Pieces = std::vector<std::pair<std::string, Bytes>>;  // name, bytes

inline std::string hex_of(const Bytes& bytes) {
  static constexpr char kDigits[] = "0123456789abcdef";
  std::string text;
  for (const auto byte : bytes) {
    text.push_back(kDigits[byte >> 4]);
    text.push_back(kDigits[byte & 15]);
  }
  return text;
}
inline Bytes bytes_of_hex(const std::string& text) {
  Bytes bytes;
  for (std::size_t i = 0; i + 1 < text.size(); i += 2) {
    bytes.push_back(static_cast<std::uint8_t>(std::stoi(text.substr(i, 2), nullptr, 16)));
  }
  return bytes;
}
inline std::string text_of_hex(const std::string& hex) {
  const Bytes bytes = bytes_of_hex(hex);
  return {bytes.begin(), bytes.end()};
}

/// What `path` holds; nothing when it does not exist.
inline Pieces read(const std::string& path) {
  std::ifstream file(path);
  Pieces pieces;
  for (std::string line; std::getline(file, line);) {
    const auto space = line.find(' ');
    const bool empty = space == std::string::npos;
    pieces.emplace_back(line.substr(0, space), bytes_of_hex(empty ? "" : line.substr(space + 1)));
  }
  return pieces;
}

/// What `path` holds. With MILLRACE_RECORD set and nothing recorded there, `now` is recorded: what
/// was released does not change.
inline Pieces read_or_record(const std::string& path, const Pieces& now) {
  auto pieces = read(path);
  if (!pieces.empty() || std::getenv("MILLRACE_RECORD") == nullptr) return pieces;
  std::ofstream file(path);
  for (const auto& [name, bytes] : now) file << name << ' ' << hex_of(bytes) << '\n';
  return now;
}

}  // namespace millrace::recorded
