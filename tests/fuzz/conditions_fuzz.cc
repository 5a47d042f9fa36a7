// The condition headers of a record. Each line of the input is one header: its first byte selects
// the name, and the rest is the value. A slow parser says what has to be accepted.

#include <absl/strings/str_split.h>

#include <optional>
#include <string>
#include <vector>

#include "broker/conditions/batch_conditions.h"
#include "proto/kafka/records/batch_builder.h"
#include "proto/kafka/records/condition_headers.h"

using namespace millrace;

namespace {

std::optional<std::int64_t> slow_number(std::string_view text, std::int64_t value_min) {
  const bool is_negative = text.starts_with('-');
  if (is_negative) text.remove_prefix(1);
  __int128 value = 0;
  for (const char digit : text) {
    value = value * 10 + (digit - '0');
    if (digit < '0' || digit > '9' || value > INT64_MAX) return std::nullopt;
  }
  if (is_negative) value = -value;
  if (text.empty() || value < value_min) return std::nullopt;
  return static_cast<std::int64_t>(value);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::string_view kNames[] = {kafka::kIfOffsetHeader, kafka::kIfKeyUnchangedHeader,
                                         "other"};
  std::vector<kafka::BatchBuilder::Header> headers;
  std::optional<std::int64_t> expected[2];
  bool is_valid = true;
  for (const absl::string_view piece : absl::StrSplit(
           absl::string_view(reinterpret_cast<const char*>(data), size), '\n', absl::SkipEmpty())) {
    const std::string_view value(piece.data() + 1, piece.size() - 1);
    const auto name = static_cast<std::uint8_t>(piece[0]) % 3;
    headers.emplace_back(kNames[name], as_bytes(value));
    if (name == 2) continue;
    is_valid = is_valid && !expected[name];
    expected[name] = slow_number(value, -name);
    is_valid = is_valid && expected[name];
  }
  kafka::BatchBuilder builder;
  builder.add(kNoTimestamp, as_bytes("key"), std::nullopt, headers);
  broker::ConditionReader reader(-1);
  const kafka::RecordVisitor visitor = reader.visitor();
  CHECK(kafka::validate_for_append(builder.build(), TimestampMs(0), {}, &visitor));
  const auto read = reader.finish();
  CHECK(read.has_value() == is_valid);
  if (!read) return 0;
  const broker::BatchConditions& conditions = **read;
  CHECK(conditions.expected_offsets.size() == (expected[0] ? 1U : 0U));
  CHECK(!expected[0] || conditions.expected_offsets[0].offset == Offset(*expected[0]));
  CHECK(conditions.keys.at(0).has_condition == expected[1].has_value());
  CHECK(!expected[1] || conditions.keys[0].unchanged_after == Offset(*expected[1]));
  return 0;
}
