#pragma once

#include <cstdint>
#include <random>
#include <span>
#include <string>
#include <vector>

namespace millrace::bench {

/// The values of one producer's records. A producer that repeats one value would flatter every
/// system that compresses. Used by one thread.
class Payload {
 public:
  /// The values are `lines` in turn, which must outlive this object. Without lines, each value has
  /// `random_bytes` incompressible bytes.
  Payload(std::span<const std::string> lines, std::size_t random_bytes);

  /// The caller may change the value. It is valid until the next call.
  std::span<char> next() { return lines_.empty() ? next_random() : next_line(); }

 private:
  std::span<char> next_random();
  std::span<char> next_line();

  std::mt19937_64 random_{std::random_device()()};  // no two producers send the same sequence
  std::span<const std::string> lines_;
  std::size_t line_number_;
  std::string line_;
  std::size_t random_bytes_;
  std::vector<std::uint64_t> words_;
};

}  // namespace millrace::bench
