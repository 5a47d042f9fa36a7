#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace millrace::storage {

/// An ordered key-value store for state that can be rebuilt from a log. A crash loses only the
/// latest writes, each as a whole: if a write survives, so do all earlier ones.
///
/// Owner: one thread.
class KeyValueStore {
 public:
  struct Change {
    std::string key;
    std::optional<std::string> value;  // without a value the key is deleted
  };
  using Visit = std::function<void(std::string_view key, std::string_view value)>;

  virtual ~KeyValueStore() = default;

  /// All changes or none. Errors: kNoSpace, kIo, kCorrupt.
  virtual Status write(const std::vector<Change>& changes) = 0;
  /// Removes all keys with this prefix.
  virtual Status erase(std::string_view prefix) = 0;
  virtual Result<std::optional<std::string>> get(std::string_view key) const = 0;
  /// Visits the keys with this prefix in ascending order.
  virtual Status scan(std::string_view prefix, const Visit& visit) const = 0;
};

}  // namespace millrace::storage
