#include "inspect/formats/avro_logical_types.h"

#include "security/base64.h"
#include "tests/unit/inspect/fixtures.h"

namespace millrace::inspect {

TEST_CASE("Avro times are ISO 8601 within their range") {
  const std::tuple<const char*, std::int64_t, const char*> cases[] = {
      {"date", -1, R"("1969-12-31")"},
      {"time-millis", 86'399'999, R"("23:59:59.999")"},
      {"time-millis", 86'400'000, "86400000"},
      {"timestamp-nanos", -1, R"("1969-12-31T23:59:59.999999999Z")"},
      {"local-timestamp-micros", 1, R"("1970-01-01T00:00:00.000001")"},
      {"date", INT64_MIN, "-9223372036854775808"},
      {"timestamp-millis", INT64_MAX, "9223372036854775807"},
      {"unknown", 5, "5"}};
  for (const auto& [name, value, json] : cases)
    REQUIRE(avro_integer_json({.logical_type = name}, value) == json);
}

TEST_CASE("Avro decimals are exact within their limits") {
  const std::string too_long(kDecimalBytesMax + 1, 'x');
  const std::tuple<std::string, std::int64_t, std::string> cases[] = {
      {"\0"s, 0, "0"},
      {"\xff", 3, "-0.001"},
      {"\x80\0"s, 2, "-327.68"},
      {"\x9c", 0, "-100"},
      {"\1" + std::string(8, '\0'), 1, "1844674407370955161.6"},
      {"", 0, ""},
      {"\1", -1, "AQ=="},
      {"\1", kDecimalScaleMax + 1, "AQ=="},
      {too_long, 0, to_base64(too_long)}};
  for (const auto& [bytes, scale, text] : cases)
    REQUIRE(avro_bytes_json({.logical_type = "decimal", .scale = scale}, bytes) ==
            '"' + text + '"');
}

TEST_CASE("an Avro fixed can be a duration or a UUID") {
  REQUIRE(avro_bytes_json({.size = 12, .logical_type = "duration"}, "\1\0\0\0\2\0\0\0\0\1\0\0"s) ==
          R"({"months":1,"days":2,"milliseconds":256})");
  REQUIRE(avro_bytes_json({.size = 16, .logical_type = "uuid"}, "0123456789abcdef") ==
          R"("30313233-3435-3637-3839-616263646566")");
}

}  // namespace millrace::inspect
