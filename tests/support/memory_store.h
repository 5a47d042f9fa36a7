#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "storage/key_value_store.h"

namespace millrace::sim {

/// An in-memory KeyValueStore. crash() loses the changes that were not flushed. Every
/// kFailsEvery-th write fails and empties the store, as the owner of a real store discards it after
/// an error.
class MemoryStore final : public storage::KeyValueStore {
 public:
  Status write(const std::vector<Change>& changes) override {
    if (++writes_ % kFailsEvery == 0) {
      now_.clear();
      flushed_.clear();
      return fail(ErrorCode::kNoSpace, "injected");
    }
    for (const Change& change : changes) {
      if (change.value) {
        now_[change.key] = *change.value;
      } else {
        now_.erase(change.key);
      }
    }
    return {};
  }
  Status erase(std::string_view prefix) override {
    std::erase_if(now_, [&](const auto& each) { return each.first.starts_with(prefix); });
    return {};
  }
  Result<std::optional<std::string>> get(std::string_view key) const override {
    const auto found = now_.find(std::string(key));
    return found == now_.end() ? std::optional<std::string>() : std::optional(found->second);
  }
  Status scan(std::string_view prefix, const Visit& visit) const override {
    for (auto at = now_.lower_bound(std::string(prefix));
         at != now_.end() && at->first.starts_with(prefix); ++at)
      visit(at->first, at->second);
    return {};
  }

  void flush() { flushed_ = now_; }
  void crash() { now_ = flushed_; }

 private:
  static constexpr std::uint64_t kFailsEvery = 60;

  std::uint64_t writes_ = 0;
  std::map<std::string, std::string> now_;
  std::map<std::string, std::string> flushed_;
};

}  // namespace millrace::sim
