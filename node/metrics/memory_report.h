#pragma once

#include <span>
#include <string>
#include <vector>

#include "broker/shard_config.h"
#include "node/kafka_listener/client_memory.h"

namespace millrace::node {

/// A node's memory by purpose, for the metrics and the console.
struct MemoryReport {
  struct Purpose {
    std::string name;
    std::uint64_t bytes = 0;
    std::uint64_t budget_bytes = 0;  // 0: it has none
    friend bool operator==(const Purpose&, const Purpose&) = default;
  };

  std::uint64_t limit_bytes = 0;     // 0: the node has not reported its memory
  std::uint64_t resident_bytes = 0;  // without mapped files
  std::vector<Purpose> purposes{};   // the last is "other", the rest of `resident_bytes`

  friend bool operator==(const MemoryReport&, const MemoryReport&) = default;
};

MemoryReport report_memory(std::uint64_t limit_bytes, const ClientMemory& clients,
                           const MemoryBudget& compression,
                           std::span<const broker::ShardMemory> shards);

}  // namespace millrace::node
