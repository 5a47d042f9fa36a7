#include "broker/conditions/recent_keys.h"

#include <string>

#include "base/random.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

storage::KeyHash hash_of_number(std::uint64_t key) {
  return storage::hash_key(as_bytes(std::to_string(key)));
}

void append_one_key(RecentKeys& index, std::uint64_t key) {
  const BatchConditions::Key keys[] = {{hash_of_number(key), kNoOffset, 0}};
  index.append(keys, index.end() + 1);
}

TEST_CASE(
    "recent keys: the index agrees with a search of the log, while it grows at both ends and is "
    "trimmed") {
  const auto seed = GENERATE(1U, 2U, 3U, 4U, 5U, 6U);
  Random random(seed);
  const std::uint64_t key_count = seed % 2 == 0 ? 30 : 3'000;
  KeyIndexMemory memory;
  const std::uint64_t bytes_max = seed <= 2 ? 1 << 20 : 8'192;
  memory.set_bytes_max(bytes_max);
  std::vector<std::uint64_t> log(1'000);  // the key at each offset
  for (auto& key : log) key = random.below(key_count);
  RecentKeys index(memory, Offset(1'000), seed);
  for (int step = 0; step < 2'000; ++step) {
    if (random.chance(1, 20)) {
      const Offset floor = std::max(Offset(0), index.floor() - random.between(1, 200));
      std::vector<KeyAtOffset> keys;
      for (Offset at = floor; at < index.floor(); at = at + 1)
        keys.push_back({hash_of_number(log[static_cast<std::size_t>(at.value())]), at});
      index.prepend(keys, floor);
    } else {
      append_one_key(index, log.emplace_back(random.below(key_count)));
    }
    memory.enforce_limit(MonotonicTime());
    REQUIRE(memory.bytes() <= bytes_max);
    const std::uint64_t key = log[random.below(log.size())];
    const Offset after(random.between(index.floor().value() - 1, index.end().value() - 1));
    std::optional<Offset> expected;
    for (Offset at = after + 1; at < index.end(); at = at + 1) {
      if (log[static_cast<std::size_t>(at.value())] == key) expected = at;
    }
    REQUIRE(index.last_above(hash_of_number(key), after) == expected);
  }
  REQUIRE(index.trimmed_at().has_value() == (seed == 3 || seed == 5));
}

TEST_CASE("recent keys: a partition with many keys does not displace one with few") {
  KeyIndexMemory memory;
  memory.set_bytes_max(64 << 10);
  RecentKeys small(memory, Offset(0), 1);
  append_one_key(small, 7);
  {
    RecentKeys large(memory, Offset(0), 2);
    for (std::uint64_t key = 0; key < 20'000; ++key) {
      append_one_key(large, key);
      memory.enforce_limit(MonotonicTime());
    }
    REQUIRE(large.floor() > Offset(17'000));
    REQUIRE(large.floor() < Offset(18'500));
  }
  REQUIRE(small.last_above(hash_of_number(7), Offset(-1)) == Offset(0));
  REQUIRE(memory.bytes() == storage::KeyMap::kBytesMin);
}

TEST_CASE("recent keys: offsets may be further apart than one map can hold") {
  KeyIndexMemory memory;
  RecentKeys index(memory, Offset(0), 1);
  append_one_key(index, 1);
  const Offset far(INT64_C(1) << 40);
  index.append({}, far);
  append_one_key(index, 2);
  REQUIRE(index.last_above(hash_of_number(1), Offset(-1)) == Offset(0));
  REQUIRE(index.last_above(hash_of_number(2), Offset(0)) == far);
}

}  // namespace
}  // namespace millrace::broker
