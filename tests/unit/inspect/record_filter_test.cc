#include "inspect/record_filter.h"

#include <re2/re2.h>

#include "base/random.h"
#include "inspect/required_words.h"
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

TEST_CASE("a batch without any required word is skipped") {
  const auto may_match = [](const char* pattern, const std::string& text) {
    return RecordFilter::create({{}, pattern})->may_match(as_bytes(text + repeated(".", 100)));
  };
  for (const char* pattern : {"(?i)refund(ed)? \\d+", "REFUND|cancel", "\\w+FUND"}) {
    REQUIRE(may_match(pattern, "a REFUND 7"));
    REQUIRE_FALSE(may_match(pattern, "a REFUSAL 7"));
  }
  REQUIRE(required_words("aa|bb|cc|dd|ee|ff|gg|hh").size() == kRequiredWordsMax);
  REQUIRE(required_words("aa|bb|cc|dd|ee|ff|gg|hh|ii").empty());
}

TEST_CASE("a filter finds the same records as RE2 alone") {
  const std::vector<std::string> texts{"ab",     "AB",     "c",      "k", "\u212a", "S",
                                       "\u017f", "\u00c9", "\u00e9", "i", "\u0130", "@1"};
  const std::vector<std::string> operators{"|", "?",    "*",     "+",   "(",     ")",   "(?i)",
                                           ".", "[ac]", "{0,2}", "\\b", "(|ab)", "\\C", "$"};
  Random random(1);
  const auto draw = [&](bool has_operators) {
    std::string result;
    for (auto count = random.between(1, 7); count > 0; --count) {
      const auto& parts = has_operators && random.chance(2, 5) ? operators : texts;
      result += parts[random.below(parts.size())];
    }
    return result;
  };
  for (int round = 0; round < 3000; ++round) {
    const std::string pattern = (random.chance(1, 2) ? "(?i)" : "") + draw(true);
    const RE2 expression(pattern, RE2::Quiet);
    if (!expression.ok()) continue;
    const auto filter = RecordFilter::create({{}, pattern}).value();
    for (int i = 0; i < 100; ++i) {
      const std::string value = draw(false) + std::string(random.below(60), '-') + draw(false);
      if (filter.matches(Record{.value = value}) != RE2::PartialMatch(value, expression))
        FAIL(pattern << " in " << value);
    }
  }
}

TEST_CASE("a filter finds an alternative whose words many others share") {
  std::string pattern = "id.no";
  for (const char letter : "abcdefghj"s) pattern += "|" + std::string(2, letter) + ".id.no.error";
  REQUIRE(RecordFilter::create({{}, pattern})->matches(Record{.value = "id no"}));
}

TEST_CASE("required words are short, and a pattern with hundreds of texts has none") {
  REQUIRE(required_words(repeated("a", 100)) == std::vector{repeated("a", 24)});
  std::string pattern;
  for (char letter = 'a'; letter <= 'z'; ++letter) pattern += letter + "[a-d][a-d]."s;
  REQUIRE(required_words("order." + pattern).empty());
}

}  // namespace millrace::inspect
