#include "inspect/formats/protobuf_decoder.h"

#include <fmt/format.h>

#include "tests/unit/inspect/fixtures.h"

namespace millrace::inspect {

namespace {

Schema proto3(const std::string& text) {
  return {SchemaType::kProtobuf, "syntax = 'proto3'; package p; " + text};
}

}  // namespace

TEST_CASE("message indexes select a Protobuf type") {
  const Schema schema = proto3(R"(
    message A { int32 a = 1; }
    message B { map<string, A> m = 1; message C { int64 the_c = 1; } }
    message D {
      repeated MEntry m = 1;
      message MEntry { option map_entry = true; string key = 1; int32 value = 2; }
      message E { bool e = 1; }
    })");
  const std::array<std::string, 2> cases[] = {{"\0"s, R"({"a":0})"},
                                              {"\2\0\x08\1"s, R"({"a":1})"},
                                              {"\2\2", R"({"m":{}})"},
                                              {"\4\2\0\x08\1"s, R"({"the_c":"1"})"},
                                              {"\4\2\2\x08\1", R"({"the_c":"1"})"},
                                              {"\2\4\n\5\n\1k\x10\1", R"({"m":{"k":1}})"},
                                              {"\4\4\2\x08\1", R"({"e":true})"}};
  for (const auto& [payload, json] : cases) REQUIRE(json_or_error(schema, payload) == json);
}

TEST_CASE("Protobuf imports come from references or are built in") {
  Schema schema = proto3(R"(
    import "other.proto"; import "google/protobuf/timestamp.proto";
    import "confluent/meta.proto"; import "google/type/date.proto";
    message A {
      Other other = 1 [(confluent.field_meta) = { doc: "x" }, debug_redact = true];
      google.protobuf.Timestamp at = 2;
      google.type.Date day = 3;
      optional int32 absent = 4;
    })");
  REQUIRE_CONTAINS(json_or_error(schema, "\0"s), "\"Other\" is not defined");
  schema.references = {
      {"other.proto", proto3("enum Other { option allow_alias = true; X = 0; Y = 0; }").text}};
  REQUIRE(nlohmann::json::parse(json_or_error(schema, "\0\x12\2\x08\1\x1a\2\x08\7"s)) ==
          R"({"other":"X","at":"1970-01-01T00:00:01Z","day":{"year":7,"month":0,"day":0}})"_json);
}

TEST_CASE("an absent field of proto2 is left out") {
  REQUIRE(json_or_error({SchemaType::kProtobuf, "message A { optional int32 a = 1; }"}, "\0"s) ==
          "{}");
}

TEST_CASE("a proto2 message in a proto3 record gets no default values") {
  Schema schema = proto3("import 'old.proto'; message A { Old old = 1; int32 n = 2; }");
  schema.references = {{"old.proto", "message Old { optional int32 absent = 1; }"}};
  REQUIRE(json_or_error(schema, "\0\n\0"s) == R"({"old":{}})");
  REQUIRE(json_or_error(schema, "\0"s) == R"({"n":0})");
}

TEST_CASE("a Protobuf record is not shown with a part of its data missing") {
  const Schema schema{SchemaType::kProtobuf, R"(
    message A {
      optional group G = 1 {}
      optional string s = 2; repeated string list = 3; repeated A a = 4; optional bytes b = 5;
      extensions 6;
    }
    extend A { optional int32 e = 6; })"};
  const std::array<std::string, 2> cases[] = {{"\x0b\x0c", "A.g is a group"},
                                              {"\x12\1\xff", "A.s is not UTF-8"},
                                              {"\x1a\1x\x1a\1\xff", "A.list is not UTF-8"},
                                              {"\x22\2\x30\1", "e is an extension"},
                                              {"\x12\1x\x2a\1\xff", R"({"s":"x","b":"/w=="})"}};
  for (const auto& [payload, expected] : cases)
    REQUIRE_CONTAINS(json_or_error(schema, '\0' + payload), expected);
}

TEST_CASE("the types of google/type need no reference") {
  const std::array<std::string, 4> cases[] = {
      {"calendar_period", "CalendarPeriod", "\x08\7", R"("YEAR")"},
      {"color", "Color", "\n\2\x22\0"s, R"("alpha":0)"},
      {"datetime", "DateTime", "\n\5\x4a\3\n\1Z", R"("time_zone":{"id":"Z")"},
      {"dayofweek", "DayOfWeek", "\x08\7", R"("SUNDAY")"},
      {"expr", "Expr", "\n\3\x22\1x", R"("location":"x")"},
      {"fraction", "Fraction", "\n\2\x10\3", R"("denominator":"3")"},
      {"interval", "Interval", "\n\2\x12\0"s, R"("end_time":"1970)"},
      {"month", "Month", "\x08\x0c", R"("DECEMBER")"},
      {"phone_number", "PhoneNumber", "\n\3\x1a\1x", R"("extension":"x")"},
      {"postal_address", "PostalAddress", "\n\3\x5a\1x", R"("organization":"x")"},
      {"quaternion", "Quaternion", "\n\0"s, R"("w":0)"}};
  for (const auto& [file, type, payload, json] : cases) {
    const Schema schema = proto3(fmt::format(
        "import 'google/type/{}.proto'; message A {{ google.type.{} a = 1; }}", file, type));
    REQUIRE_CONTAINS(json_or_error(schema, '\0' + payload), json);
  }
}

TEST_CASE("bad Protobuf data or a bad schema gives a reason") {
  const std::string type = "message A { string s = 1; repeated A a = 2; }";
  const std::array<std::string, 3> cases[] = {
      {type, "", "indexes"},
      {type, "\2\1", "indexes"},
      {type, "\2\2", "index 1"},
      {"", "\0"s, "index 0"},
      {type, "\0\n\x7f"s, "not a valid p.A"},
      {type, "\0\x18\1"s, "fields that p.A lacks"},
      {type, "\0"s + repeated("\x1b", 100'000), "nested too deeply"},
      {type, "\0"s + repeated("\x12\0"s, 1000), "limit of 4096"},
      {"\nmessage {", "", "line 2"},
      {repeated("message A {", 100'000), "", "nesting"}};
  for (const auto& [schema, payload, reason] : cases)
    REQUIRE_CONTAINS(json_or_error(proto3(schema), payload), reason);
}

}  // namespace millrace::inspect
