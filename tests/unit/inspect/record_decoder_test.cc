#include "inspect/record_decoder.h"

#include "tests/unit/inspect/fixtures.h"

namespace millrace::inspect {

TEST_CASE("only keys and values in the wire format are decoded") {
  FakeRegistry server;
  server.add(1, "s:");
  RecordDecoder decoder(server.client(), faulty_child({.input_bytes_max = 10}));
  std::vector<Record> records = {{.key = "\0\0\0\0\1k"s, .value = "\0\0\0\0\2v"s},
                                 {.key = "\0\0\0\0\0\0\0\7"s, .value = "plain"},
                                 {.value = "\0\0\0\0\1longer"s}};
  REQUIRE(decoder.decode(records) == 3);
  REQUIRE(records[0].decoded_key == Decoded{1, SchemaType::kAvro, "s:k"});
  REQUIRE(records[0].decoded_value->error == "schema 2: not found in the schema registry");
  REQUIRE_FALSE((records[1].decoded_key || records[1].decoded_value));
  REQUIRE_CONTAINS(records[2].decoded_value->error, "limit of 10");
}

TEST_CASE("decoding returns after a whole record when time or JSON bytes run out") {
  FakeRegistry server;
  server.add(1, "s:");
  RecordDecoder decoder(server.client(), faulty_child({.json_bytes_max = 8}));
  std::vector<Record> records;
  for (const char name : "abcd"s)
    records.push_back({.key = "\0\0\0\0\1k"s, .value = "\0\0\0\0\1"s + name});
  REQUIRE(decoder.decode(records) == 2);
  REQUIRE(records[1].decoded_value->json == "s:b");
  REQUIRE_FALSE(records[2].decoded_key);
  REQUIRE(decoder.decode(std::span(records).subspan(3)) == 1);
  REQUIRE(records[3].decoded_value->json == "s:d");
  REQUIRE(decoder.decode(records, SchemaRegistry::Time::min()) == 1);
}

TEST_CASE("a decoder that cannot start is a retriable error, and one that crashes is not") {
  FakeRegistry server;
  server.add(1, "s:");
  Record record{.value = "\0\0\0\0\1crash"s};
  REQUIRE(RecordDecoder(server.client(), {.command = {"/no/such"}}).decode({&record, 1}) == 1);
  REQUIRE(record.decoded_value->is_retriable);
  REQUIRE(RecordDecoder(server.client(), faulty_child()).decode({&record, 1}) == 1);
  REQUIRE_CONTAINS(record.decoded_value->error, "the decoder failed");
  REQUIRE_FALSE(record.decoded_value->is_retriable);
}

}  // namespace millrace::inspect
