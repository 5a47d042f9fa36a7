#include "inspect/formats/avro_decoder.h"

#include "tests/unit/inspect/fixtures.h"

namespace millrace::inspect {

TEST_CASE("Avro values become plain JSON") {
  const std::array<std::string, 3> cases[] = {
      {R"("null")", "", "null"},
      {R"("long")", repeated("\xff", 9) + "\1", "-9223372036854775808"},
      {R"("float")", "\xcd\xcc\xcc\x3d", "0.1"},
      {R"("float")", "\0\0\x80\xff"s, R"("-Infinity")"},
      {R"("double")", repeated("\xff", 8), R"("NaN")"},
      {R"("string")", "\4\0,"s, R"("\u0000,")"},
      {R"("bytes")", "abc", R"("YWJj")"},
      {R"(["null","bytes"])", "\2\6abc", R"("YWJj")"},
      {R"({"type":"array","items":"int"})", "\3\4\2\4\2\6\0"s, "[1,2,3]"},
      {R"({"type":"map","values":"boolean"})", "\2\0\1\0"s, R"({"":true})"},
      {R"({"type":"record","name":"Empty","fields":[]})", "", "{}"}};
  for (const auto& [schema, payload, json] : cases)
    REQUIRE(json_or_error({.text = schema}, payload) == json);
}

TEST_CASE("an Avro name is resolved in the enclosing namespace") {
  const Schema schema{SchemaType::kAvro,
                      R"({"type":"record","name":"a.R","fields":[{"name":"x","type":"E"},)"
                      R"({"name":"y","type":"b.E"},{"name":"z","type":["null","R"]}]})",
                      {{"a.E", R"({"type":"enum","name":"E","namespace":"a","symbols":["A"]})"},
                       {"b.E", R"({"type":"enum","name":"b.E","namespace":"a","symbols":["B"]})"}}};
  REQUIRE(json_or_error(schema, "\0\0\2\0\0\0"s) ==
          R"({"x":"A","y":"B","z":{"x":"A","y":"B","z":null}})");
}

TEST_CASE("an Avro type may be named array or map") {
  const std::string text = R"({"type":"record","name":"R","fields":[
      {"name":"a","type":{"type":"record","name":"array","fields":[]}},
      {"name":"b","type":{"type":"enum","name":"map","symbols":["A"]}},
      {"name":"c","type":{"type":"array","items":"array"}},
      {"name":"d","type":{"type":"map","values":{"type":"map"}}}]})";
  REQUIRE(json_or_error({.text = text}, "\0\2\0\2\2k\0\0"s) ==
          R"({"a":{},"b":"A","c":[{}],"d":{"k":"A"}})");
}

TEST_CASE("bad Avro data or a bad schema gives a reason") {
  const std::string huge = "\xfe" + repeated("\xff", 8) + "\1";
  const std::array<std::string, 3> cases[] = {
      {R"("long")", "\x80", "incomplete"},
      {R"("int")", huge, "32 bits"},
      {R"("int")", "\2\2", "bytes are left"},
      {R"("boolean")", "\2", "boolean"},
      {R"("string")", huge, "outside"},
      {R"("string")", "\1", "length of -1"},
      {R"("string")", "\4a", "length of 2"},
      {R"("string")", "\2\xff", "UTF-8"},
      {R"(["null"])", "\1", "no index -1"},
      {R"({"type":"enum","name":"E","symbols":["A"]})", "\2", "no index 1"},
      {R"({"type":"array","items":"null"})", huge, "limit of 4096"},
      {R"({"type":"record","name":"R","fields":[{"name":"r","type":"R"}]})", "",
       "nesting, in field r"},
      {R"({"type":"fixed","name":"F"})", "", "size"},
      {R"("Other")", "", "Other is not defined"},
      {"[[]]", "", "contains a union"},
      {repeated("[", 100'000), "", "nesting"}};
  for (const auto& [schema, payload, reason] : cases)
    REQUIRE_CONTAINS(json_or_error({.text = schema}, payload), reason);
}

}  // namespace millrace::inspect
