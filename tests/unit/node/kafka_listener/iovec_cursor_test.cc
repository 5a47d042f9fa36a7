#include "node/kafka_listener/iovec_cursor.h"

#include <array>
#include <string>
#include <vector>

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("small pieces are joined, large ones stay where they are") {
  const std::vector<std::string> texts = {"ab", "", "cde", "0123456789", "f"};
  std::vector<iovec> vectors;
  for (const auto& each : texts) vectors.push_back({const_cast<char*>(each.data()), each.size()});
  IovecCursor pieces(vectors);
  std::array<std::uint8_t, 8> room;
  const auto next = [&] { return std::string(as_text(pieces.next(room))); };
  REQUIRE(next() == "abcde012");
  REQUIRE(next() == "abcde012");
  pieces.skip(1);
  REQUIRE(next() == "bcde0123");
  pieces.skip(4);
  REQUIRE(next() == "0123456789");
  REQUIRE(static_cast<const void*>(pieces.next(room).data()) == texts[3].data());
  pieces.skip(8);
  REQUIRE(next() == "89f");
  pieces.skip(3);
  REQUIRE(pieces.empty());
  REQUIRE(IovecCursor({}).empty());
}

}  // namespace millrace::node
