#pragma once

#include <map>
#include <set>

#include "base/result.h"
#include "storage/tier/object_store.h"

namespace millrace::sim {

/// An object store in memory. It aborts if a name gets other bytes.
struct SimBucket {
  Result<storage::ObjectResponse> serve(const storage::ObjectRequest& request);

  std::map<std::string, SharedBytes> objects;
  std::map<storage::ObjectOperation, std::uint64_t> request_counts;
  std::set<std::string> archived;
  std::set<storage::ObjectOperation> denied;
  bool is_down = false;
  bool refuses_puts = false;
};

}  // namespace millrace::sim
