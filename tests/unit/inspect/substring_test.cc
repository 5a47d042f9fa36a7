#include "inspect/substring.h"

#include "tests/unit/inspect/fixtures.h"

namespace millrace::inspect {

TEST_CASE("has_substring finds a needle at every position, between near misses") {
  for (const std::string& needle : {"n"s, "ne"s, "n\xff\0dle"s, "n" + repeated("e", 600) + "d"}) {
    std::string near_miss = needle;
    near_miss[needle.size() / 4] = '?';
    for (const std::string& filler : {"."s, near_miss}) {
      const std::string text = repeated(filler, 1200).substr(0, 1200);
      for (std::size_t at = 0; at <= text.size(); ++at) {
        const std::string whole = std::string(text).insert(at, needle);
        REQUIRE(has_substring(whole, needle));
        REQUIRE_FALSE(
            has_substring(std::string_view(whole).substr(0, at + needle.size() - 1), needle));
      }
    }
  }
}

}  // namespace millrace::inspect
