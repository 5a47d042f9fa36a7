#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "node/console/records/scan.h"

namespace millrace::node {

/// Keeps the first records of those that it is given, up to a count and kPageBytesMax, but at least
/// one. It remembers the first record that it has dropped of each partition, and keeps no later
/// one, so the next page neither skips nor repeats a record. An Item has `place` and `bytes()`.
template <class Item>
class RecordPage {
 public:
  explicit RecordPage(const ScanRequest& request)
      : is_backward_(request.cursor.is_backward), limit_(request.limit) {}

  [[nodiscard]] bool is_full() const { return last_.has_value(); }
  [[nodiscard]] bool admits(const RecordPlace& place) const {
    return !last_ || order_of(place) <= *last_;
  }

  void add(Item item) {
    bytes_ += item.bytes();
    const Order order = order_of(item.place);
    items_.emplace(order, std::move(item));
    trim();
  }
  void close_after(const RecordPlace& place) {
    if (admits(place)) last_ = order_of(place);
    trim();
  }

  /// Moves the positions back to the dropped records, and returns the others in order.
  std::vector<Item> finish(std::vector<ScanPosition>& positions) {
    for (ScanPosition& position : positions) {
      if (const auto dropped = first_dropped_.find(position.partition);
          dropped != first_dropped_.end())
        position.offset = dropped->second.offset + (is_backward_ ? 1 : 0);
    }
    std::vector<Item> items;
    items.reserve(items_.size());
    for (auto& [order, item] : items_) items.push_back(std::move(item));
    return items;
  }

 private:
  using Order = std::tuple<std::int64_t, PartitionIndex, std::int64_t>;

  [[nodiscard]] Order order_of(const RecordPlace& place) const {
    return {place.rank, place.partition,
            is_backward_ ? ~place.offset.value() : place.offset.value()};
  }
  void trim() {
    while (!items_.empty() && !admits(items_.rbegin()->second.place)) drop_last();
    if (items_.size() < limit_ && bytes_ <= kPageBytesMax) return;
    while (items_.size() > 1 && (items_.size() > limit_ || bytes_ > kPageBytesMax)) drop_last();
    last_ = items_.rbegin()->first;
  }
  void drop_last() {
    const auto last = items_.extract(std::prev(items_.end()));
    bytes_ -= last.mapped().bytes();
    const RecordPlace& place = last.mapped().place;
    RecordPlace& first = first_dropped_.try_emplace(place.partition, place).first->second;
    if (last.key() < order_of(first)) first = place;
  }

  const bool is_backward_;
  const std::size_t limit_;
  std::multimap<Order, Item> items_;
  std::size_t bytes_ = 0;
  std::optional<Order> last_;
  std::map<PartitionIndex, RecordPlace> first_dropped_;
};

}  // namespace millrace::node
