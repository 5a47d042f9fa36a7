#include "inspect/formats/json_output.h"

#include "tests/unit/inspect/fixtures.h"

namespace millrace::inspect {

TEST_CASE("compact JSON keeps order and digits, and has few escapes") {
  const std::string text = R"( {"z": [1.10, 123456789012345678901, {}], "a": "\u003c\n\u0001:"} )";
  const std::string compact = R"({"z":[1.10,123456789012345678901,{}],"a":"<\n\u0001:"})";
  REQUIRE(compact_json(text, compact.size()).value() == compact);
  REQUIRE(compact_json("[-0, 0, -1]", 100).value() == "[-0,0,-1]");
  REQUIRE_ERROR(compact_json(text, compact.size() - 1), ErrorCode::kLimitReached);
}

TEST_CASE("malformed or deeply nested JSON is refused") {
  for (const auto& text : {""s, "{"s, "1 2"s, "1\0x"s, "\"\xff\""s})
    REQUIRE_ERROR(compact_json(text, 100), ErrorCode::kInvalidRecord);
  const std::string deepest = repeated("[", kNestingDepthMax) + repeated("]", kNestingDepthMax);
  REQUIRE_OK(compact_json(deepest, 1000));
  REQUIRE_ERROR(compact_json("[" + deepest + "]", 1000), ErrorCode::kLimitReached);
}

}  // namespace millrace::inspect
