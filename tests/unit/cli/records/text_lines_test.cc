#include "cli/records/text_lines.h"

#include <sstream>
#include <vector>

#include "tests/support/catch.h"

namespace millrace::cli {
namespace {

using Lines = std::vector<std::string>;

Lines lines_of(const std::string& text) {
  std::istringstream in(text);
  TextLines lines(in);
  REQUIRE(lines.check_encoding());
  Lines all;
  for (std::string line; lines.next(line) == LineRead::kLine;) all.push_back(line);
  return all;
}

}  // namespace

TEST_CASE("a text has the same lines however it was saved") {
  const Lines lines{"a,1", "", "b,", "long enough to be read in two parts"};
  for (const std::string end : {"\n", "\r\n", "\r"}) {
    std::string text;
    for (const auto& line : lines) text += line + end;
    REQUIRE(lines_of(text) == lines);
    REQUIRE(lines_of("\xef\xbb\xbf" + text) == lines);
    text.resize(text.size() - end.size());
    REQUIRE(lines_of(text) == lines);
  }
  REQUIRE(lines_of("").empty());
  REQUIRE(lines_of("\xef\xbb\xbf").empty());
  REQUIRE(lines_of("\n") == Lines{""});
}

TEST_CASE("a carriage return within a line is kept") {
  REQUIRE(lines_of("a\rb\nc\rd") == Lines{"a\rb", "c\rd"});
  REQUIRE(lines_of("a\r\r\n") == Lines{"a\r"});
  const std::string binary("\0\n\0\0\n\0\x01\n\x02", 9);
  REQUIRE(lines_of(binary) ==
          Lines{std::string(1, '\0'), std::string(2, '\0'), std::string("\0\x01", 2), "\x02"});
}

TEST_CASE("UTF-16 is refused with a hint, other bytes are not") {
  const auto check = [](std::string_view text) {
    std::istringstream in{std::string(text)};
    return TextLines(in).check_encoding().has_value();
  };
  REQUIRE_FALSE(check({"\xff\xfe\x61\0\x0a\0", 6}));
  REQUIRE_FALSE(check({"\xfe\xff\0\x61\0\x0a", 6}));
  REQUIRE_FALSE(check({"w\0o\0r\0d\0s\0", 10}));
  REQUIRE_FALSE(check({"\0w\0o\0r\0d\0s", 10}));
  REQUIRE_FALSE(check({"a\0\n\0b\0\n\0", 8}));
  REQUIRE_FALSE(check({"a\0\n\0", 4}));
  REQUIRE_FALSE(check({"\0a\0\n", 4}));
  REQUIRE_FALSE(check({"\xe5\x65\x2c\x67\x9e\x8a\n\0\xe5\x65", 10}));  // Japanese
  REQUIRE_FALSE(check({"\x65\xe5\x67\x2c\x8a\x9e\0\n", 8}));
  REQUIRE(check({"a\0", 2}));
  REQUIRE(check("\xe5\xe5\nlatin"));
  REQUIRE(check("Z\xfcrich\n"));
  REQUIRE(check({"\0\0\0\x01\0\0\0\x02", 8}));
}

}  // namespace millrace::cli
