#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"

namespace millrace::storage {

enum class ObjectOperation { kPut, kGet, kDelete, kList };

/// A request to an object store. It may take effect more than once, and also after it has failed,
/// so a name must never get other bytes.
struct ObjectRequest {
  ObjectOperation operation = ObjectOperation::kGet;
  /// Below the store's prefix. For kList, the beginning of the wanted names.
  std::string name;
  BytesChain body{};  // for kPut
  /// kGet returns exactly `bytes` from `position` on. Without a position it returns the whole
  /// object, which may have at most `bytes`.
  std::optional<std::uint64_t> position{};
  std::size_t bytes = 0;
  std::string page_token{};                    // for kList; empty for the first page
  Duration timeout = std::chrono::minutes(2);  // for all attempts together
};

struct ListedObject {
  std::string name;
  std::uint64_t bytes = 0;
  bool is_archived = false;  // its storage class does not allow a GET
};

struct ObjectResponse {
  SharedBytes body{};
  std::vector<ListedObject> objects{};
  /// Empty only on the last page. Any page may be without objects.
  std::string next_page_token{};
};

}  // namespace millrace::storage
