#include "inspect/record_json.h"

#include "base/utf8.h"
#include "inspect/wire_format.h"
#include "security/base64.h"

namespace millrace::inspect {
namespace {

using OrderedJson = nlohmann::ordered_json;

void put_bytes(OrderedJson& object, const std::string& name, const std::string& encoding_name,
               std::optional<std::string_view> bytes) {
  if (!bytes) {
    object[name] = nullptr;
  } else if (is_utf8(*bytes)) {
    object[name] = *bytes;
  } else {
    object[name] = to_base64(*bytes);
    object[encoding_name] = "base64";
  }
}

void put_schema(OrderedJson& object, const std::string& name, const Decoded& decoded) {
  OrderedJson& schema = object[name + "_schema"] = {
      {"id", decoded.schema_id > 0 ? OrderedJson(decoded.schema_id) : OrderedJson()},
      {"type", decoded.type ? OrderedJson(type_name(*decoded.type)) : OrderedJson()}};
  if (!decoded.name.empty()) schema["name"] = as_utf8(decoded.name);
  for (const auto& [path, type] : decoded.branches) {
    // Inserting by name would search all earlier members.
    auto& branches = schema.emplace("branches", OrderedJson::object()).first.value();
    branches.get_ref<OrderedJson::object_t&>().emplace_back(path, type);
  }
  if (!decoded.omitted.empty()) schema["omitted"] = as_utf8(decoded.omitted);
  if (!decoded.error.empty()) object[name + "_error"] = as_utf8(decoded.error);
}

/// Adds what an import needs to store the same bytes again. The white space of JSON matters only in
/// a key, whose bytes compaction and partitioners compare.
void put_stored_form(OrderedJson& object, RecordPart part, const Record& record) {
  const auto& decoded = part == RecordPart::kKey ? record.decoded_key : record.decoded_value;
  const auto framing = has_json(decoded) ? framing_of(part, record) : std::nullopt;
  if (!framing) return;
  OrderedJson& schema = object[std::string(part_name(part)) + "_schema"];
  if (!framing->is_in_header && framing->id.kind == SchemaId::Kind::kGlobal)
    schema["global_id"] = std::stoll(framing->id.text);
  if (part == RecordPart::kKey && decoded->type == SchemaType::kJson &&
      framing->payload != decoded->json)
    schema["text"] = as_utf8(std::string(framing->payload));
}

}  // namespace

OrderedJson record_json(const Record& record) {
  OrderedJson json = {{"topic", record.topic},
                      {"partition", record.partition.value()},
                      {"offset", record.offset.value()},
                      {"timestamp", record.timestamp.value()}};
  put_bytes(json, "key", "key_encoding", shown_key(record));
  if (record.decoded_key) put_schema(json, "key", *record.decoded_key);
  put_stored_form(json, RecordPart::kKey, record);
  put_bytes(json, "value", "value_encoding", shown_value(record));
  if (record.decoded_value) put_schema(json, "value", *record.decoded_value);
  put_stored_form(json, RecordPart::kValue, record);
  OrderedJson headers = OrderedJson::array();
  for (const auto& [name, value] : record.headers) {
    OrderedJson header;
    put_bytes(header, "key", "key_encoding", name);
    put_bytes(header, "value", "encoding", value);
    headers.push_back(std::move(header));
  }
  json["headers"] = std::move(headers);
  if (record.partition_count > 0) json["partition_count"] = record.partition_count;
  return json;
}

std::string record_json_line(const Record& record) {
  const OrderedJson json = record_json(record);
  if (!record.decoded_key && !record.decoded_value) return json.dump() + "\n";
  // The decoded text is not parsed again, which would round large numbers.
  std::string line;
  for (const auto& [name, field] : json.items()) {
    const bool is_decoded = (name == "key" && has_json(record.decoded_key)) ||
                            (name == "value" && has_json(record.decoded_value));
    line.append(line.empty() ? "{\"" : ",\"").append(name).append("\":");
    line += is_decoded ? field.get<std::string>() : field.dump();
  }
  line += "}\n";
  return line;
}

}  // namespace millrace::inspect
