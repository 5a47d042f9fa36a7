#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "proto/kafka/records/batch_builder.h"

namespace millrace::broker {

using KeysAndValues = std::vector<std::pair<std::string, std::optional<std::string>>>;

/// Returns one batch as a log stores it, with base offset `base` and leader epoch `epoch`.
inline BytesChain batch_of(const KeysAndValues& records, std::int64_t base, std::int32_t epoch) {
  kafka::BatchBuilder builder;
  for (const auto& [key, value] : records)
    builder.add(TimestampMs(1), as_bytes(key),
                value ? std::optional(as_bytes(*value)) : std::nullopt);
  const SharedBytes built = builder.build();
  std::vector<std::uint8_t> bytes(built.view().begin(), built.view().end());
  for (std::size_t i = 0; i < 8; ++i) bytes[i] = static_cast<std::uint8_t>(base >> 8 * (7 - i));
  for (std::size_t i = 0; i < 4; ++i)
    bytes[12 + i] = static_cast<std::uint8_t>(epoch >> 8 * (3 - i));
  return BytesChain(SharedBytes::own(std::move(bytes)));
}

}  // namespace millrace::broker
