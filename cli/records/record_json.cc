#include "cli/records/record_json.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "base/utf8.h"
#include "cli/text/nearest.h"
#include "inspect/formats/exact_json.h"
#include "security/base64.h"

namespace millrace::cli {
namespace {

Problem not_a_record(const std::string& why) {
  return {ExitCode::kFailed, "INVALID_RECORD", "", why,
          R"(write {"key": "k", "value": "v", "headers": [{"key": "h", "value": "x"}]})"};
}

Answer<std::optional<std::string>> get_bytes(const Json& object, const std::string& name,
                                             const std::string& encoding_name) {
  const auto found = object.find(name);
  if (found == object.end() || found->is_null()) return std::optional<std::string>();
  // Numbers and objects are taken as their JSON text.
  if (!found->is_string()) return std::optional(inspect::exact_json_text(*found));
  auto text = found->get<std::string>();
  const auto encoding = object.find(encoding_name);
  if (encoding == object.end()) return std::optional<std::string>(std::move(text));
  auto bytes = *encoding == "base64" ? from_base64(text) : std::nullopt;
  if (!bytes) return problem(not_a_record(fmt::format("{} is not base64", name)));
  return bytes;
}

Answer<std::int64_t> get_number(const Json& object, const char* name, std::int64_t fallback,
                                std::int64_t max) {
  const auto found = object.find(name);
  if (found == object.end() || found->is_null()) return fallback;
  const bool is_timestamp = std::string_view(name) == "timestamp";
  if (found->is_number_integer() &&
      (!found->is_number_unsigned() || std::cmp_less_equal(found->get<std::uint64_t>(), max)))
    return std::max<std::int64_t>(found->get<std::int64_t>(), is_timestamp ? INT64_MIN : -1);
  return problem(
      not_a_record(is_timestamp ? "the timestamp is not a number of milliseconds since 1970"
                                : fmt::format("the {} is not a whole number up to {}", name, max)));
}

Answer<void> check_schema_members(const Json& schema, const std::string& name) {
  static constexpr std::array<std::string_view, 6> kMembers{"id",   "global_id", "type",
                                                            "name", "branches",  "text"};
  for (const auto& [member, value] : schema.items()) {
    const auto refuse = [&](const std::string& why) {
      return problem(not_a_record(fmt::format("\"{}\" in {}_schema {}", member, name, why)));
    };
    if (!std::ranges::contains(kMembers, member))
      return refuse(fmt::format("is not one of {}", fmt::join(kMembers, ", ")));
    if (member.ends_with("id") && value.is_number() && value.get<double>() < 1)
      return refuse("is below 1");
    if (member == "text" && !(value.is_string() && Json::accept(value.get<std::string>())))
      return refuse("is not a string with JSON");
  }
  return {};
}

Answer<void> read_schema(const Json& schema, const std::string& name, inspect::Decoded& decoded) {
  if (!schema.is_object()) return problem(not_a_record(name + "_schema is not an object"));
  const auto text_of = [](const Json& value) {
    return value.is_string() ? value.get<std::string>() : "";
  };
  if (schema.contains("omitted")) {
    return problem(
        {ExitCode::kFailed, "INVALID_RECORD", "",
         fmt::format("the {} would lose {}, which its schema lacks", name,
                     text_of(schema["omitted"])),
         fmt::format("consume without --schema-registry, or remove \"omitted\" from {}_schema",
                     name)});
  }
  CLI_TRY(check_schema_members(schema, name));
  CLI_LET(id, get_number(schema, "id", 0, INT32_MAX));
  CLI_LET(global_id, get_number(schema, "global_id", 0, INT64_MAX));
  decoded.global_id = global_id;
  decoded.source_text = text_of(schema.value("text", Json()));
  decoded.schema_id = static_cast<std::int32_t>(id);
  decoded.name = text_of(schema.value("name", Json()));
  for (const auto type :
       {inspect::SchemaType::kAvro, inspect::SchemaType::kProtobuf, inspect::SchemaType::kJson}) {
    if (text_of(schema.value("type", Json())) == type_name(type)) decoded.type = type;
  }
  if (!decoded.type && !schema.value("type", Json()).is_null())
    return problem(
        not_a_record(fmt::format("the type of {}_schema is not AVRO, PROTOBUF or JSON", name)));
  if (const auto branches = schema.find("branches"); branches != schema.end()) {
    for (const auto& branch : branches->items())
      decoded.branches[branch.key()] = text_of(branch.value());
  }
  return {};
}

Answer<std::optional<inspect::Decoded>> get_decoded(const Json& object, const std::string& name,
                                                    bool will_encode) {
  const auto value = object.find(name);
  const auto schema = object.find(name + "_schema");
  if (value == object.end() || object.contains(name + "_error") ||
      object.contains(name + "_encoding"))
    return std::nullopt;
  if (!will_encode) {
    if (schema == object.end() || !schema->contains("id")) return std::nullopt;
    // The topic's consumers could not read the JSON in place of the original bytes.
    return problem(
        {ExitCode::kFailed, "INVALID_RECORD", "",
         fmt::format(
             "the {} was decoded with a schema, and produce cannot encode it without a registry",
             name),
         fmt::format("add --schema-registry, or remove {}_schema to write JSON", name)});
  }
  inspect::Decoded decoded{{inspect::exact_json_text(*value)}};
  if (schema != object.end()) {
    CLI_TRY(read_schema(*schema, name, decoded));
    return decoded;
  }
  if (value->is_null()) return std::nullopt;
  // That is how consume prints a record of plain JSON.
  const std::string text = value->is_string() ? value->get<std::string>() : "";
  if ((text.starts_with('{') || text.starts_with('[')) && Json::accept(text)) decoded.json = text;
  return decoded;
}

Answer<void> check_field_names(const Json& object) {
  static const std::vector<std::string> kKnown{
      "topic",      "partition", "partition_count", "offset",       "timestamp",
      "headers",    "key",       "key_encoding",    "key_schema",   "key_error",
      "key_bytes",  "value",     "value_encoding",  "value_schema", "value_error",
      "value_bytes"};
  if (object.contains("truncated"))
    return problem(not_a_record(
        "the console has truncated this record; read it with millrace consume -o json"));
  if (object.contains("command") && object.contains("errors"))
    return problem({ExitCode::kFailed, "INVALID_RECORD", "",
                    "consume has failed here, so the input lacks records",
                    "this line has its error"});
  // A misspelled name must not delete the key from a compacted topic.
  if (!object.contains("value"))
    return problem(not_a_record("there is no \"value\"; for a tombstone, write null explicitly"));
  std::set<std::string_view> seen;
  for (auto each = object.begin(); each != object.end(); ++each) {
    if (!seen.insert(each.key()).second)
      return problem(not_a_record(fmt::format("\"{}\" appears twice", each.key())));
    if (std::ranges::count(kKnown, each.key()) > 0) continue;
    const std::string near = did_you_mean(absl::AsciiStrToLower(each.key()), kKnown);
    return problem(
        {ExitCode::kFailed, "INVALID_RECORD", "",
         "a record has no field " + inspect::describe_json(each.key()),
         near.empty() ? "without --format json, each whole line is stored as a value" : near});
  }
  return {};
}

Answer<std::vector<RecordHeader>> get_headers(const Json& object) {
  static constexpr std::array<std::string_view, 4> kHeaderFields{"key", "key_encoding", "value",
                                                                 "encoding"};
  std::vector<RecordHeader> headers;
  const auto found = object.find("headers");
  if (found == object.end() || found->is_null()) return headers;
  if (found->is_object()) {
    for (const auto& [name, value] : found->items()) {
      headers.emplace_back(name, std::nullopt);
      if (!value.is_null())
        headers.back().second =
            value.is_string() ? value.get<std::string>() : inspect::exact_json_text(value);
    }
    return headers;
  }
  if (!found->is_array()) return problem(not_a_record("headers is not a list"));
  for (const auto& header : *found) {
    const bool named = header.is_object() && header.contains("key") && header["key"].is_string();
    if (!named) return problem(not_a_record("a header has no key"));
    for (const auto& field : header.items()) {
      if (!std::ranges::contains(kHeaderFields, field.key()))
        return problem(
            not_a_record("a header has no field " + inspect::describe_json(field.key())));
    }
    CLI_LET(name, get_bytes(header, "key", "key_encoding"));
    CLI_LET(value, get_bytes(header, "value", "encoding"));
    headers.emplace_back(std::move(name).value_or(""), std::move(value));
  }
  return headers;
}

}  // namespace

Answer<Record> record_from_json(std::string_view line, bool will_encode) {
  const auto parsed = inspect::parse_exact_json(line, kJsonDepthMax);
  if (!parsed && !is_utf8(line))
    return problem({ExitCode::kFailed, "INVALID_RECORD", "", "it is not UTF-8",
                    "save the file as UTF-8, or convert it with iconv"});
  if (!parsed && parsed.error().code == ErrorCode::kLimitReached)
    return problem(not_a_record(parsed.error().message));
  if (!parsed || !parsed->is_object()) {
    return problem(
        {ExitCode::kFailed, "INVALID_RECORD", "",
         "not a JSON object" + (parsed ? "" : ": " + parsed.error().message),
         R"(write one object a line, such as {"key": "k", "value": "v"}; jq -c does that)"});
  }
  const Json& json = *parsed;
  CLI_TRY(check_field_names(json));
  CLI_LET(decoded_key, get_decoded(json, "key", will_encode));
  CLI_LET(decoded_value, get_decoded(json, "value", will_encode));
  CLI_LET(key, get_bytes(json, "key", "key_encoding"));
  CLI_LET(value, get_bytes(json, "value", "value_encoding"));
  CLI_LET(headers, get_headers(json));
  CLI_LET(timestamp, get_number(json, "timestamp", kNoTimestamp.value(), INT64_MAX));
  CLI_LET(partition_count, get_number(json, "partition_count", 0, INT32_MAX));
  // Other tools may write it as a string. It counts only with a partition_count.
  const auto number = get_number(json, "partition", kNoPartition.value(), INT32_MAX);
  CLI_LET(partition, number || partition_count > 0 ? number : 0);
  return Record{
      .partition = PartitionIndex(static_cast<std::int32_t>(partition)),
      .offset = Offset(get_number(json, "offset", kNoOffset.value(), INT64_MAX).value_or(0)),
      .timestamp = TimestampMs(timestamp),
      .key = std::move(key),
      .value = std::move(value),
      .headers = std::move(headers),
      .decoded_key = std::move(decoded_key),
      .decoded_value = std::move(decoded_value),
      .partition_count = static_cast<std::int32_t>(partition_count)};
}

Shape record_shape() {
  const std::vector<Field> header = {
      {"key", FieldType::kString, "name of the header; base64 when \"key_encoding\" says so"},
      {"value", FieldType::kString, "its value; base64 when \"encoding\" says so", true}};
  return {
      .fields = {{"topic", FieldType::kString, "name of the topic"},
                 {"partition", FieldType::kInteger, "number of the partition"},
                 {"offset", FieldType::kInteger, "position in the partition"},
                 {"timestamp", FieldType::kInteger, "milliseconds since 1970"},
                 {"key", FieldType::kString, "the key; base64 when \"key_encoding\" says so", true},
                 {"value", FieldType::kString, "the value; base64 when \"value_encoding\" says so",
                  true},
                 {"headers", FieldType::kObjects, "headers in their order", false, header},
                 {"partition_count", FieldType::kInteger, "partitions of the topic"}},
      .columns = {{"PARTITION", "partition"},
                  {"OFFSET", "offset"},
                  {"TIMESTAMP", "timestamp"},
                  {"KEY", "key"},
                  {"VALUE", "value"}},
      .name = "offset"};
}

}  // namespace millrace::cli
