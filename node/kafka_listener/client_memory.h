#pragma once

#include <cstdint>
#include <memory>

#include "base/memory_budget.h"

namespace millrace::node {

/// The parts of millrace.inflight.bytes. They are separate so that producers, consumers and admin
/// clients cannot take each other's memory. Copies share the budgets.
struct ClientMemory {
  explicit ClientMemory(std::uint64_t bytes = 256 << 20)
      : requests(std::make_shared<MemoryBudget>(bytes / 8 * 3)),
        partial_requests(std::make_shared<MemoryBudget>(bytes / 8)),
        records(std::make_shared<MemoryBudget>(bytes / 8 * 3)),
        responses(std::make_shared<MemoryBudget>(bytes / 8)) {}

  [[nodiscard]] std::uint64_t used() const {
    return requests->used() + partial_requests->used() + records->used() + responses->used();
  }

  std::shared_ptr<MemoryBudget> requests;          // complete, or with memory reserved for the rest
  std::shared_ptr<MemoryBudget> partial_requests;  // whose senders paused and lost that reservation
  std::shared_ptr<MemoryBudget> records;           // in the responses to Fetch and ShareFetch
  std::shared_ptr<MemoryBudget> responses;         // all other bytes of responses
};

}  // namespace millrace::node
