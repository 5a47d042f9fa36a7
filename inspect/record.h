#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "inspect/schema.h"

namespace millrace::inspect {

/// A header's value may be null; names may repeat.
using RecordHeader = std::pair<std::string, std::optional<std::string>>;

/// The result of decoding a key or value that names a schema. Either `json` or `error` is empty.
struct Decoded : TypedJson {
  std::int32_t schema_id = 0;  // 0 if the record and the registry have only another kind of id
  std::optional<SchemaType> type{};  // unknown if the registry did not return the schema
  std::string error{};
  bool is_retriable = false;  // the registry or the decoder process was unavailable
  // Only an import has these two.
  std::string source_text{};   // `json` with the white space of its first producer
  std::int64_t global_id = 0;  // the id of 8 bytes that the source's prefix had

  friend bool operator==(const Decoded&, const Decoded&) = default;
};

/// A record as it is shown. Key and value may be null, which is not the same as empty.
struct Record {
  std::string topic;
  PartitionIndex partition;
  Offset offset;
  TimestampMs timestamp = kNoTimestamp;
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::vector<RecordHeader> headers;
  std::optional<Decoded> decoded_key{};
  std::optional<Decoded> decoded_value{};
  std::int32_t partition_count = 0;  // of the topic; 0 if it is not known
  bool has_partial_headers = false;  // the client could not return them whole

  friend bool operator==(const Record&, const Record&) = default;
};

inline bool has_json(const std::optional<Decoded>& decoded) {
  return decoded && !decoded->json.empty();
}

/// Both return the decoded JSON if there is one, and otherwise the raw bytes.
inline std::optional<std::string_view> shown_key(const Record& record) {
  if (has_json(record.decoded_key)) return record.decoded_key->json;
  return record.key;
}
inline std::optional<std::string_view> shown_value(const Record& record) {
  if (has_json(record.decoded_value)) return record.decoded_value->json;
  return record.value;
}

}  // namespace millrace::inspect
