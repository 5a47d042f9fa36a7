#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <initializer_list>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "base/check.h"

namespace millrace::controller {

/// A sorted set whose copies share their items, in chunks. A copy costs one pointer for each chunk
/// and a change copies one chunk, so metadata images can each have their own. An item keeps its
/// address as long as any copy has it. Copies may be used on different threads.
template <class Item, class KeyOf = std::identity>
class SharedSet {
  using Chunk = std::vector<std::shared_ptr<const Item>>;  // never empty
  using Chunks = std::vector<std::shared_ptr<const Chunk>>;

 public:
  using Key = std::remove_cvref_t<std::invoke_result_t<KeyOf, const Item&>>;

  /// Valid until the set changes.
  class Iterator {
   public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = Item;
    using difference_type = std::ptrdiff_t;
    using pointer = const Item*;
    using reference = const Item&;

    Iterator() = default;
    reference operator*() const { return *(**chunk_)[index_]; }
    pointer operator->() const { return &**this; }
    Iterator& operator++() {
      if (++index_ == (*chunk_)->size()) *this = Iterator(chunk_ + 1, 0);
      return *this;
    }
    Iterator operator++(int) {
      const Iterator before = *this;
      ++*this;
      return before;
    }
    friend bool operator==(const Iterator&, const Iterator&) = default;

   private:
    friend class SharedSet;
    Iterator(typename Chunks::const_iterator chunk, std::size_t index)
        : chunk_(chunk), index_(index) {}

    typename Chunks::const_iterator chunk_{};
    std::size_t index_ = 0;
  };

  SharedSet() = default;
  SharedSet(std::initializer_list<Item> items) {
    for (const Item& item : items) insert(item);
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] Iterator begin() const { return {chunks_.begin(), 0}; }
  [[nodiscard]] Iterator end() const { return {chunks_.end(), 0}; }

  [[nodiscard]] Iterator lower_bound(const Key& key) const {
    const auto is_below = [&](const auto& item) { return KeyOf()(*item) < key; };
    const auto chunk = std::partition_point(
        chunks_.begin(), chunks_.end(), [&](const auto& each) { return is_below(each->back()); });
    if (chunk == chunks_.end()) return end();
    const Chunk& items = **chunk;
    return {chunk, static_cast<std::size_t>(
                       std::partition_point(items.begin(), items.end(), is_below) - items.begin())};
  }
  [[nodiscard]] Iterator find(const Key& key) const {
    const Iterator found = lower_bound(key);
    return found != end() && KeyOf()(*found) == key ? found : end();
  }
  [[nodiscard]] bool contains(const Key& key) const { return find(key) != end(); }
  /// The value in a SharedMap. Requires: contains(key).
  [[nodiscard]] const auto& at(const Key& key) const {
    const Iterator found = find(key);
    CHECK(found != end());
    return found->second;
  }

  /// Returns false, and changes nothing, if the item's key exists already.
  bool insert(Item item) {
    Iterator place = lower_bound(KeyOf()(item));
    if (place != end() && KeyOf()(*place) == KeyOf()(item)) return false;
    auto added = std::make_shared<const Item>(std::move(item));
    ++size_;
    if (chunks_.empty()) {
      chunks_.push_back(std::make_shared<const Chunk>(Chunk{std::move(added)}));
      return true;
    }
    if (place == end()) place = Iterator(chunks_.end() - 1, chunks_.back()->size());
    Chunk items = **place.chunk_;
    items.insert(items.begin() + static_cast<std::ptrdiff_t>(place.index_), std::move(added));
    replace(place.chunk_, std::move(items));
    return true;
  }
  /// False if the key is not there.
  bool erase(const Key& key) {
    const Iterator place = find(key);
    if (place == end()) return false;
    Chunk items = **place.chunk_;
    items.erase(items.begin() + static_cast<std::ptrdiff_t>(place.index_));
    replace(place.chunk_, std::move(items));
    --size_;
    return true;
  }

  /// Reports each item that is in only one of the two sets, and skips the chunks that they share.
  /// If an item was replaced by one with the same key, the removal is reported first.
  template <class OnRemoved, class OnAdded>
  void changes_since(const SharedSet& before, OnRemoved on_removed, OnAdded on_added) const {
    Iterator old = before.begin();
    for (Iterator now = begin(); now != end() || old != before.end();) {
      const bool has_both = now != end() && old != before.end();
      if (has_both && *old.chunk_ == *now.chunk_ && old.index_ == now.index_) {
        old = Iterator(old.chunk_ + 1, 0);
        now = Iterator(now.chunk_ + 1, 0);
      } else if (has_both && &*old == &*now) {
        ++old;
        ++now;
      } else if (now == end() || (has_both && !(KeyOf()(*now) < KeyOf()(*old)))) {
        on_removed(*old++);
      } else {
        on_added(*now++);
      }
    }
  }

  friend bool operator==(const SharedSet& a, const SharedSet& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end());
  }

 private:
  static constexpr std::size_t kChunkItemsMax = 256;

  void replace(typename Chunks::const_iterator chunk, Chunk items) {
    chunk = chunks_.erase(chunk);
    if (items.size() > kChunkItemsMax) {
      chunk = chunks_.insert(
          chunk, std::make_shared<const Chunk>(items.begin() + kChunkItemsMax / 2, items.end()));
      items.resize(kChunkItemsMax / 2);
    }
    if (!items.empty()) chunks_.insert(chunk, std::make_shared<const Chunk>(std::move(items)));
  }

  Chunks chunks_;
  std::size_t size_ = 0;
};

struct FirstOfPair {
  template <class Pair>
  const auto& operator()(const Pair& pair) const {
    return pair.first;
  }
};
/// To change a value, erase its key and insert it again.
template <class Key, class Value>
using SharedMap = SharedSet<std::pair<Key, Value>, FirstOfPair>;

}  // namespace millrace::controller
