#pragma once

#include <array>
#include <cstdint>
#include <memory>

#include "base/memory_budget.h"

namespace millrace::node {

/// What clients use memory for. Each use has its own budget, so that no kind of client can take the
/// memory of another.
enum class MemoryUse : std::uint8_t {
  kRequests,         // complete, or with memory reserved for the rest
  kPromptRequests,   // the same, but kept from senders that may be slow
  kPartialRequests,  // whose senders paused and lost their reservation
  kAppends,          // the state of Produce requests in progress
  kFetches,          // that of fetches, and their responses without the records
  kRecords,          // in the responses to Fetch and ShareFetch
  kResponses,        // all others
};

struct MemoryShare {
  MemoryUse use;
  const char* name;          // in metrics
  std::uint64_t sixteenths;  // of millrace.inflight.bytes
};

inline constexpr std::array kMemoryShares{
    MemoryShare{MemoryUse::kRequests, "requests", 3},
    MemoryShare{MemoryUse::kPromptRequests, "prompt_requests", 2},
    MemoryShare{MemoryUse::kPartialRequests, "partial_requests", 2},
    MemoryShare{MemoryUse::kAppends, "appends", 2},
    MemoryShare{MemoryUse::kFetches, "fetches", 2},
    MemoryShare{MemoryUse::kRecords, "fetched_records", 4},
    MemoryShare{MemoryUse::kResponses, "responses", 1},
};

template <class Value>
struct ByMemoryUse {
  Value& operator[](MemoryUse use) { return values[static_cast<std::size_t>(use)]; }
  const Value& operator[](MemoryUse use) const { return values[static_cast<std::size_t>(use)]; }

  std::array<Value, kMemoryShares.size()> values{};
};

/// The budgets into which millrace.inflight.bytes is divided. Copies share them.
struct ClientMemory : ByMemoryUse<std::shared_ptr<MemoryBudget>> {
  explicit ClientMemory(std::uint64_t bytes = 256 << 20) {
    for (const MemoryShare& share : kMemoryShares)
      (*this)[share.use] = std::make_shared<MemoryBudget>(bytes / 16 * share.sixteenths);
  }

  [[nodiscard]] std::uint64_t used() const {
    std::uint64_t bytes = 0;
    for (const auto& budget : values) bytes += budget->used();
    return bytes;
  }
};

}  // namespace millrace::node
