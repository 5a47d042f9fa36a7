#include "cli/text/offset_list.h"

#include "tests/support/catch.h"

namespace millrace::cli {
namespace {

std::string with_separator(std::string text, char separator) {
  std::replace(text.begin(), text.end(), ',', separator);
  return text;
}

std::string with_line_end(const std::string& text, const std::string& line_end) {
  std::string result;
  for (const char each : text) result += each == '\n' ? line_end : std::string(1, each);
  return result;
}

TEST_CASE("a list of offsets reads the same however it was saved") {
  const std::string plain = "orders,0,1200\norders,1,7\n";
  const std::vector<ListedOffset> wanted{{"orders", PartitionIndex(0), Offset(1200)},
                                         {"orders", PartitionIndex(1), Offset(7)}};
  const std::vector<std::string> saves{plain,
                                       "topic,partition,offset\n" + plain,
                                       "\xEF\xBB\xBF" + plain,
                                       with_separator(plain, ';'),
                                       with_separator(plain, '\t'),
                                       with_line_end(plain, "\r\n"),
                                       with_line_end(plain, "\r"),
                                       "\n\n" + plain + ",,\n",
                                       "\"orders\",\"0\",\"1200\"\n orders , 1 ,7 ,,\n",
                                       plain.substr(0, plain.size() - 1)};
  for (const std::string& saved : saves) {
    const auto offsets = parse_offset_list(saved, "f");
    INFO(saved);
    REQUIRE(offsets);
    REQUIRE(*offsets == wanted);
  }
}

TEST_CASE("the error for an invalid list of offsets names the line") {
  const auto message = [](const std::string& text) {
    return parse_offset_list(text, "f.csv").error().message;
  };
  REQUIRE(message("a,0,1\nb,x,2\n") ==
          "f.csv, line 2: not a topic, a partition and an offset: b,x,2");
  REQUIRE(message("a,0,-1\n").starts_with("f.csv, line 1"));
  REQUIRE(message("a,0,1.200\n").starts_with("f.csv, line 1"));
  REQUIRE(message("a,0\n").starts_with("f.csv, line 1"));
  REQUIRE(message("a,99999999999,1\n").starts_with("f.csv, line 1"));
  REQUIRE(message("topic,partition,offset\n") == "f.csv names no offsets");
  REQUIRE(message("") == "f.csv names no offsets");
  REQUIRE(message(std::string("\xFF\xFE"
                              "a\0",
                              4)) == "f.csv is not a text file in UTF-8");
}

}  // namespace
}  // namespace millrace::cli
