#include "broker/partition/held_appends.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace millrace::broker {

std::vector<AppendRequest> HeldAppends::take_released() {
  std::vector<AppendRequest> requests;
  for (const TopicPartitionId& id : std::exchange(released_, {})) {
    if (auto held = held_.extract(id))
      std::ranges::move(held.mapped(), std::back_inserter(requests));
  }
  return requests;
}

}  // namespace millrace::broker
