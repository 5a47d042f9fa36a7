#pragma once

#include <cstddef>
#include <vector>

namespace millrace {

/// Empties a vector that will be filled again. It keeps its memory, unless a burst has made it
/// larger than `kept_max` items.
template <class Item>
void clear_keeping(std::vector<Item>& items, std::size_t kept_max) {
  if (items.capacity() > kept_max) return std::vector<Item>().swap(items);
  items.clear();
}

}  // namespace millrace
