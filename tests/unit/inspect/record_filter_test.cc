#include "inspect/record_filter.h"

#include "proto/kafka/records/batch_builder.h"
#include "tests/unit/inspect/fixtures.h"

namespace millrace::inspect {

TEST_CASE("a filter treats a record, its view and its batch alike") {
  const Record record{.key = "k1", .value = "\xff caf\xc3\xa9 42", .headers = {{"trace", "abc"}}};
  const std::vector<kafka::BatchBuilder::Header> headers{{"trace", as_bytes("abc")}};
  kafka::BatchBuilder builder;
  builder.add(kNoTimestamp, as_bytes(*record.key), as_bytes(*record.value), headers);
  const auto batch = builder.build();
  const ByteView body = batch.view().subspan(kafka::kBatchHeaderBytes);
  kafka::RecordView view;
  REQUIRE(kafka::RecordReader(kafka::parse_batch_header(batch.view()).value(), body)
              .next(view)
              .value());
  const std::pair<RecordFilter::Options, bool> cases[] = {{{}, true},
                                                          {{"k1"}, true},
                                                          {{"k"}, false},
                                                          {{""}, false},
                                                          {{"k1", "43"}, false},
                                                          {{"k2", "42"}, false},
                                                          {{{}, "^k1$"}, true},
                                                          {{{}, "trace"}, true},
                                                          {{{}, "^abc"}, true},
                                                          {{{}, "^bc"}, false},
                                                          {{{}, "(?i)CAF\xc3\x89"}, true},
                                                          {{{}, "caf. \\d+"}, true},
                                                          {{{}, "none|42"}, true},
                                                          {{{}, "abcd?"}, true},
                                                          {{{}, "abc\xc3\xa9*"}, true},
                                                          {{{}, "abcd{0}"}, true},
                                                          {{{}, "42.*trace"}, false}};
  for (const auto& [options, expected] : cases) {
    INFO(options.key.value_or("") << " " << options.pattern.value_or(""));
    const auto filter = RecordFilter::create(options).value();
    REQUIRE(filter.matches(record) == expected);
    REQUIRE(filter.matches(view) == expected);
    if (expected) REQUIRE(filter.may_match(body));
  }
  REQUIRE_FALSE(RecordFilter::create({"k2"})->may_match(body));
  REQUIRE_FALSE(RecordFilter::create({{}, "order-\\d+"})->may_match(body));
  REQUIRE_FALSE(RecordFilter::create({""})->matches(Record{}));
}

TEST_CASE("a filter searches the decoded text") {
  Record record{.key = "raw key",
                .value = "raw value",
                .decoded_key = Decoded{.json = R"("a")"},
                .decoded_value = Decoded{.json = "[1]"}};
  for (const char* key : {"a", R"("a")", "raw key"})
    REQUIRE(RecordFilter::create({key, "1"})->matches(record));
  REQUIRE_FALSE(RecordFilter::create({{}, "raw"})->matches(record));
  record.decoded_value = Decoded{.error = "why"};
  REQUIRE(RecordFilter::create({{}, "raw"})->matches(record));
}

TEST_CASE("a malformed, long or complex pattern is refused") {
  for (const auto& pattern :
       {"("s, "\xff"s, std::string(kPatternBytesMax + 1, 'a'), ".{1000}"s, "\\pL{1000}"s})
    REQUIRE_ERROR(RecordFilter::create({{}, pattern}), ErrorCode::kInvalidArgument);
}

}  // namespace millrace::inspect
