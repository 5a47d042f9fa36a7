#include "storage/compaction/key_map.h"

#include <map>
#include <string>

#include "base/random.h"
#include "tests/support/catch.h"

namespace millrace::storage {
namespace {

TEST_CASE("a key map knows the last offset of each key") {
  KeyMap keys(Offset(1'000), 500, 1 << 20);
  std::map<std::string, Offset> twin;
  Random random(3);
  for (std::int64_t offset = 1'000; offset < 6'000; offset += random.between(1, 4)) {
    const std::string key = "key-" + std::to_string(random.below(500));
    REQUIRE(keys.put(as_bytes(key), Offset(offset)));
    twin[key] = Offset(offset);
  }
  REQUIRE(keys.size() == twin.size());
  for (const auto& [key, offset] : twin) REQUIRE(keys.last(as_bytes(key)) == offset);
  REQUIRE(keys.last(as_bytes("another")) == kNoOffset);
  REQUIRE(keys.last(ByteView()) == kNoOffset);
}

TEST_CASE("a full key map accepts only known keys") {
  KeyMap keys(Offset(0), 1'000'000, KeyMap::kBytesMin);
  std::int64_t offset = 0;
  while (keys.put(as_bytes(std::to_string(offset)), Offset(offset))) ++offset;
  REQUIRE(offset == 57);  // 0.9 of 64 slots
  REQUIRE(keys.last(as_bytes(std::to_string(offset))) == kNoOffset);
  REQUIRE(keys.put(as_bytes("0"), Offset(offset)));
  REQUIRE(keys.last(as_bytes("0")) == Offset(offset));
  REQUIRE_FALSE(keys.put(as_bytes("0"), Offset(INT64_C(1) << 32)));  // too far for a slot to hold
}

TEST_CASE("a key map keeps the highest offset of a key, in whatever order it gets them") {
  KeyMap keys(Offset(10), 5, KeyMap::kBytesMin, {.load_max = 0.5, .salt = 7});
  REQUIRE(keys.put(as_bytes("k"), Offset(20)));
  REQUIRE(keys.put(as_bytes("k"), Offset(10)));
  REQUIRE_FALSE(keys.put(as_bytes("k"), Offset(9)));
  REQUIRE(keys.last(hash_key(as_bytes("k"))) == Offset(20));
}

}  // namespace
}  // namespace millrace::storage
