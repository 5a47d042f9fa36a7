#include "inspect/record_json.h"

#include "tests/unit/inspect/fixtures.h"

namespace millrace::inspect {

TEST_CASE("a record's JSON has the decoded text, or the raw bytes and the reason") {
  const Record record{"t",
                      PartitionIndex(1),
                      Offset(2),
                      TimestampMs(3),
                      "\xff",
                      "raw",
                      {{"h\xff", std::nullopt}},
                      Decoded{{}, 7, {}, "why"},
                      Decoded{{"[123456789012345678901234]"}, 8, SchemaType::kJson}};
  REQUIRE(record_json(record)["value"] == "[123456789012345678901234]");
  REQUIRE(record_json_line(record) ==
          R"({"topic":"t","partition":1,"offset":2,"timestamp":3,"key":"/w==",)"
          R"("key_encoding":"base64","key_schema":{"id":7,"type":null},"key_error":"why",)"
          R"("value":[123456789012345678901234],"value_schema":{"id":8,"type":"JSON"},)"
          R"("headers":[{"key":"aP8=","key_encoding":"base64","value":null}]})"
          "\n");
}

}  // namespace millrace::inspect
