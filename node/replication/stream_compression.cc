#include "node/replication/stream_compression.h"

#include <algorithm>
#include <utility>

namespace millrace::node {

std::uint32_t StreamCompression::announce_slots(std::uint32_t own_slots) {
  announced_slots_max_ = std::max(announced_slots_max_, own_slots);
  return std::exchange(announced_slots_, own_slots) == own_slots ? 0 : own_slots;
}

void StreamCompression::on_announced_slots(std::uint32_t slots) {
  if (slots > 0) announced_slots_ = slots;
}

StreamCompression::Choice StreamCompression::choose(std::size_t frame_bytes,
                                                    std::span<const TopicRecords> records,
                                                    std::uint32_t own_slots, bool has_backlog,
                                                    MonotonicTime now) {
  const bool is_fast_enough = bypass_.on_frame(frame_bytes, has_backlog, now);
  const std::uint32_t slots = std::min(own_slots, announced_slots_);
  if (slots == 0 || frame_bytes > kDecompressedFrameBytesMax ||
      std::ranges::none_of(records, &TopicRecords::may_compress))
    return {};
  return is_fast_enough ? Choice{.slots = slots} : Choice{.is_bypassed = true};
}

}  // namespace millrace::node
