#include "node/metadata/log_slices.h"

#include <algorithm>

namespace millrace::node {

std::optional<LogsByShard> take_slice(LogsByShard& logs, const controller::MetadataImage& image) {
  const auto slice_size = [&](const auto& of_shard) -> std::ptrdiff_t {
    const auto* const state = of_shard.empty() ? nullptr : image.partition(of_shard.back().id);
    const bool is_reassigned = state != nullptr && state->adding != 0;
    return std::min(of_shard.size(), is_reassigned ? kReassignedLogsPerSliceMax : kLogsPerSliceMax);
  };
  if (std::ranges::all_of(logs,
                          [&](const auto& each) { return slice_size(each) == std::ssize(each); }))
    return std::nullopt;
  LogsByShard slice;
  for (auto& of_shard : logs) {
    const auto first = of_shard.end() - slice_size(of_shard);
    slice.emplace_back(std::make_move_iterator(first), std::make_move_iterator(of_shard.end()));
    of_shard.erase(first, of_shard.end());
  }
  return slice;
}

}  // namespace millrace::node
