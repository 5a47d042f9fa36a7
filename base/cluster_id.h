#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/uuid.h"

namespace millrace {

inline constexpr std::size_t kClusterIdBytesMax = 255;

/// The id of a cluster. As in Kafka it may be any text, and clients get that text as it was given.
struct ClusterId {
  /// What nodes compare and certificates name: the id itself if it is a Uuid in its canonical form,
  /// otherwise the first 16 bytes of the text's SHA-256.
  Uuid uuid;
  /// Empty if the id is a Uuid in its canonical form.
  std::string text{};

  /// Errors: kInvalidArgument for a text that is empty, too long or not UTF-8, has a control
  /// character, or begins or ends with a space.
  static Result<ClusterId> parse(std::string_view text);

  [[nodiscard]] std::string to_string() const { return text.empty() ? uuid.to_string() : text; }
  friend bool operator==(const ClusterId&, const ClusterId&) = default;
};

}  // namespace millrace
