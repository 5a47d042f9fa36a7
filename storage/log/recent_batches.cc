#include "storage/log/recent_batches.h"

#include <absl/container/inlined_vector.h>

#include <algorithm>
#include <cstring>

namespace millrace::storage {

RecentBatches::Link RecentBatches::add(Link previous, const kafka::BatchHeader& header,
                                       ByteView header_bytes, ByteView batch) {
  const std::size_t bytes = sizeof(Entry) + batch.size();
  if (batch.size() > kBatchBytesMax || bytes > capacity_ || header.record_count == 0) return {};
  if (!ring_) ring_ = std::make_unique_for_overwrite<std::uint8_t[]>(capacity_);
  if (const std::size_t room = capacity_ - end_ % capacity_; bytes > room) end_ += room;
  const Link link{end_};
  end_ += bytes;
  const Entry entry{previous, header.base_offset, header.end_offset(), batch.size()};
  std::uint8_t* const to = at(link);
  std::memcpy(to, &entry, sizeof(Entry));
  std::memcpy(to + sizeof(Entry), batch.data(), batch.size());
  std::memcpy(to + sizeof(Entry), header_bytes.data(), header_bytes.size());
  return link;
}

std::optional<ReadResult> RecentBatches::read(Link newest, const ReadPlan& plan,
                                              ReadMemory& memory) const {
  struct Batch {
    ByteView bytes;
    Offset end_offset;
  };
  absl::InlinedVector<Batch, 8> batches;  // the newest first
  Entry entry{.previous = newest};
  for (std::size_t visited = 0; visited == 0 || entry.base_offset > plan.from; ++visited) {
    if (visited == kBatchesPerReadMax || !holds(entry.previous)) return std::nullopt;
    const std::uint8_t* const from = at(entry.previous);
    std::memcpy(&entry, from, sizeof(Entry));
    if (entry.base_offset < plan.limit && entry.end_offset > plan.from)
      batches.push_back({{from + sizeof(Entry), entry.bytes}, entry.end_offset});
  }
  if (batches.empty() || batches.back().bytes.size() > plan.first_batch_bytes_max)
    return std::nullopt;

  auto end = batches.rbegin();
  std::size_t bytes = 0;
  for (; end != batches.rend() && (bytes == 0 || bytes + end->bytes.size() <= plan.max_bytes);
       ++end)
    bytes += end->bytes.size();
  auto block = memory.block(bytes);
  ReadResult result{.memory_bytes = bytes};
  std::uint8_t* to = block.get();
  for (auto batch = batches.rbegin(); batch != end; ++batch) {
    to = std::copy_n(batch->bytes.data(), batch->bytes.size(), to);
    result.next = batch->end_offset;
  }
  const ByteView view(block.get(), bytes);
  result.bytes.append(SharedBytes(std::move(block), view));
  return result;
}

}  // namespace millrace::storage
