#include "tests/bench/payload.h"

namespace millrace::bench {

Payload::Payload(std::span<const std::string> lines, std::size_t random_bytes)
    : lines_(lines),
      line_number_(random_()),
      random_bytes_(random_bytes),
      words_(random_bytes / sizeof(std::uint64_t) + 1) {
  for (std::uint64_t& word : words_) word = random_();
}

std::span<char> Payload::next_random() {
  // One new mask leaves a compressor no match with earlier values, whatever its window. Drawing
  // every word, or reading a large pool from memory, would slow the client.
  const std::uint64_t mask = random_();
#pragma GCC unroll 8
  for (std::uint64_t& word : words_) word ^= mask;
  return {reinterpret_cast<char*>(words_.data()), random_bytes_};
}

std::span<char> Payload::next_line() {
  line_ = lines_[line_number_++ % lines_.size()];
  return line_;
}

}  // namespace millrace::bench
