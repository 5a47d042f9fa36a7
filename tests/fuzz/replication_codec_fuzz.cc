// Fuzzes the replication frames. An input is either rejected as malformed, or decodes to a message
// that survives another round trip unchanged.

#include <cstdint>
#include <cstring>
#include <random>

#include "base/check.h"
#include "tests/unit/node/replication/random_replica_frame.h"

using namespace millrace;
using namespace millrace::node;

extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t size_max);

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto first = decode_replica_frame(SharedBytes::copy_of({data, size}));
  if (!first) {
    CHECK_MSG(first.error().code == ErrorCode::kMalformed, to_string(first.error()));
    return 0;
  }
  const auto again = decode_replica_frame(SharedBytes::own(encode(*first).flatten()));
  CHECK(again && *again == *first);
  return 0;
}

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size,
                                               std::size_t size_max, unsigned seed) {
  constexpr unsigned kFreshOneIn = 16;
  std::minstd_rand choice(seed);
  if (choice() % kFreshOneIn == 0) {
    Random random(choice());
    const auto input = encode(random_replica_frame(random)).flatten();
    if (input.size() <= size_max) {
      std::memcpy(data, input.data(), input.size());
      size = input.size();
    }
  }
  return LLVMFuzzerMutate(data, size, size_max);
}
