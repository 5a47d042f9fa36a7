#include "broker/recently_fenced.h"

#include <algorithm>
#include <utility>

namespace millrace::broker {

void RecentlyFenced::on_image(const controller::MetadataImage& image, MonotonicTime now) {
  const bool is_first = !std::exchange(has_image_, true);
  std::erase_if(fenced_since_,
                [&](const auto& each) { return image.broker(each.first) == nullptr; });
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.fenced) {
      fenced_since_[id].reset();
    } else if (is_first || fenced_since_.contains(id)) {
      fenced_since_[id] = fenced_since_[id].value_or(now);
    }
  }
}

bool RecentlyFenced::contains(NodeId broker, MonotonicTime after, MonotonicTime now) const {
  const auto found = fenced_since_.find(broker);
  return found != fenced_since_.end() && found->second &&
         *found->second > std::max(after, now - kFencedListingTime);
}

}  // namespace millrace::broker
