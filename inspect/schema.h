#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace millrace::inspect {

enum class SchemaType : std::uint8_t { kAvro, kProtobuf, kJson };

/// Returns the name that a schema registry uses.
constexpr std::string_view type_name(SchemaType type) {
  if (type == SchemaType::kAvro) return "AVRO";
  return type == SchemaType::kProtobuf ? "PROTOBUF" : "JSON";
}

/// A schema with all that it references, directly or not.
struct Schema {
  struct Reference {
    std::string name;  // of an Avro type, or the path in a Protobuf import
    std::string text;
  };

  SchemaType type = SchemaType::kAvro;
  std::string text;
  std::vector<Reference> references{};  // each after those that it references

  [[nodiscard]] std::size_t size_bytes() const {
    std::size_t size = text.size();
    for (const auto& reference : references) size += reference.name.size() + reference.text.size();
    return size;
  }
};

/// The Confluent wire format begins with a zero byte and the schema id as 4 big-endian bytes.
inline constexpr std::size_t kSchemaPrefixBytes = 5;

/// Returns the schema id if the bytes are in the wire format. Ids begin at 1, so a small 64-bit
/// number, which is a common key, is not taken for it.
constexpr std::optional<std::int32_t> schema_id_of(std::string_view bytes) {
  if (bytes.size() < kSchemaPrefixBytes || bytes[0] != 0) return std::nullopt;
  std::uint32_t bits = 0;
  for (const char byte : bytes.substr(1, 4)) bits = (bits << 8) | static_cast<std::uint8_t>(byte);
  const auto id = static_cast<std::int32_t>(bits);
  return id > 0 ? std::optional(id) : std::nullopt;
}

}  // namespace millrace::inspect
