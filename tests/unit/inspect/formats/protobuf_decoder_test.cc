#include "inspect/formats/protobuf_decoder.h"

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
