#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "storage/tier/object_store.h"

namespace millrace::storage {

/// An object that is needed, and what a listing has shown of it.
struct NeededObject {
  enum class State : std::uint8_t { kMissing, kTruncated, kArchived, kReadable };

  std::uint32_t bytes_min = 0;
  State state = State::kMissing;

  void on_listed(const ListedObject& object) {
    state = object.is_archived ? State::kArchived : State::kReadable;
    if (object.bytes < bytes_min) state = State::kTruncated;
  }
};

/// Many objects by the hashes of their names. Two names may have the same hash, so the set may
/// contain more than was added.
class ObjectSet {
 public:
  static constexpr std::size_t kBytesPerObject = 16;

  void add(std::string_view name, std::uint32_t bytes_min) {
    items_.push_back({hash_of(name), {bytes_min}});
  }
  [[nodiscard]] std::size_t size() const { return items_.size(); }
  /// To be called between the last add() and the functions below. Slow.
  void sort() {
    std::ranges::sort(items_, {}, &Item::hash);
    items_.erase(std::ranges::unique(items_, {}, &Item::hash).begin(), items_.end());
  }
  /// Returns null if the set lacks the object.
  [[nodiscard]] NeededObject* find(std::string_view name) {
    const std::uint64_t hash = hash_of(name);
    const auto found = std::ranges::lower_bound(items_, hash, {}, &Item::hash);
    return found != items_.end() && found->hash == hash ? &found->object : nullptr;
  }
  [[nodiscard]] std::size_t count_unreadable() const {
    return static_cast<std::size_t>(std::ranges::count_if(items_, [](const Item& each) {
      return each.object.state != NeededObject::State::kReadable;
    }));
  }

 private:
  struct Item {
    std::uint64_t hash = 0;
    NeededObject object;
  };
  static_assert(sizeof(Item) == kBytesPerObject);

  /// FNV-1a.
  static std::uint64_t hash_of(std::string_view name) {
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const char c : name) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
    return hash;
  }

  std::vector<Item> items_;
};

}  // namespace millrace::storage
