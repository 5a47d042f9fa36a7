#include "node/replication/frame_compressor.h"

#include <algorithm>

namespace millrace::node {

std::optional<BytesChain> FrameCompressor::compress(const SharedBytes& header,
                                                    std::span<TopicRecords> records,
                                                    std::size_t slot_count, MonotonicTime now) {
  while (slots_.size() > slot_count) slots_.pop_back();
  if (samples_.size() > kSampledTopicsMax) samples_.clear();
  std::vector<FrameChunk> chunks{{BytesChain(header)}};
  for (TopicRecords& each : records) {
    FrameChunk chunk = chunk_for(each, slot_count, now);
    const bool is_plain = chunk.kind == ChunkKind::kPlain;
    each.sent_bytes = is_plain ? chunk.plain.size() : chunk.compressed.size();
    if (is_plain && chunks.back().kind == ChunkKind::kPlain) {
      chunks.back().plain.append(std::move(chunk.plain));
    } else {
      chunks.push_back(std::move(chunk));
    }
  }
  if (chunks.size() == 1) return std::nullopt;
  return encode_compressed_frame(chunks, slots_.size());
}

FrameChunk FrameCompressor::chunk_for(const TopicRecords& records, std::size_t slot_count,
                                      MonotonicTime now) {
  if (!records.may_compress) return {records.batches};
  Sample& sample = samples_[records.topic];
  if (sample.bytes_to_skip > 0) {
    sample.bytes_to_skip -= std::min(sample.bytes_to_skip, records.batches.size());
    return {records.batches};
  }
  const std::size_t index = choose_slot(records.topic, slot_count, now);
  Slot& slot = slots_[index];
  slot.used_at = now;
  const bool begins = std::exchange(slot.topic, records.topic) != records.topic;
  if (begins) slot.stream.reset();
  SharedBytes compressed = SharedBytes::own(slot.stream.compress(records.batches));
  sample.plain_bytes += records.batches.size();
  sample.compressed_bytes += compressed.size() + kChunkOverheadBytes;
  if (sample.plain_bytes >= kSampleBytes) {
    const bool shrinks = sample.compressed_bytes < sample.plain_bytes / 10 * 9;
    sample = {.bytes_to_skip = shrinks ? 0 : kSkippedSamples * sample.plain_bytes};
  }
  return {records.batches, begins ? ChunkKind::kBeginsStream : ChunkKind::kContinuesStream,
          static_cast<std::uint8_t>(index), std::move(compressed)};
}

std::size_t FrameCompressor::choose_slot(const TopicId& topic, std::size_t slot_count,
                                         MonotonicTime now) {
  auto slot = std::ranges::find(slots_, topic, &Slot::topic);
  if (slot == slots_.end()) {
    slot = std::ranges::find_if(
        slots_, [&](const Slot& each) { return now - each.used_at > kSlotIdleTime; });
  }
  if (slot != slots_.end()) return static_cast<std::size_t>(slot - slots_.begin());
  if (slots_.size() < slot_count) slots_.push_back({TopicId(), now, ZstdSender(contexts_)});
  return slots_.size() - 1;
}

}  // namespace millrace::node
