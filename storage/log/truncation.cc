#include "storage/log/truncation.h"

#include <algorithm>

#include "storage/segment/index_files.h"
#include "storage/segment/segment_reader.h"

namespace millrace::storage {

namespace {

/// Nothing of the segment stays, and nothing of it is read: it may be corrupt.
Result<TruncationPoint> at_segment_base(FileSystem& files, const TruncationPlan& plan) {
  const ReadPlan& read = plan.read;
  ProducerReplay replay = plan.producers;
  replay.end = read.from;
  std::erase_if(replay.segments, [&](const auto& each) { return each.files == read.files; });
  ASSIGN_OR_RETURN(ProducerState producers, replay_producers(files, replay));
  return TruncationPoint{read.from,
                         read.from,
                         0,
                         read.from,
                         read.files,
                         read.generation,
                         std::make_shared<SegmentIndex>(),
                         kNoTimestamp,
                         kNoOffset,
                         std::move(producers)};
}

}  // namespace

Result<TruncationPoint> locate_truncation(FileSystem& files, const TruncationPlan& plan) {
  if (plan.read.from == plan.read.files->base_offset) return at_segment_base(files, plan);
  ReadPlan read = plan.read;
  if (!read.index || read.index->is_tail()) {
    ASSIGN_OR_RETURN(const auto saved, load_index(files, *read.files, read.end));
    if (read.index) *saved = read.index->with_head(std::move(*saved));
    read.index = saved;
  }
  const Offset base = read.files->base_offset;
  // The walk begins at a batch that stays: the time index then covers everything before it.
  const auto relative = static_cast<std::uint32_t>(read.from - base);
  read.position = std::min(read.index->floor_position(relative - 1), read.end);
  TimestampMs max_timestamp = kNoTimestamp;
  Offset max_timestamp_offset = kNoOffset;
  HeapMemory memory;
  SegmentReader reader(read, read.index, ReadFrom::kDisk, memory);
  // Not the requested offset: before a gap the log ends where its last batch does.
  Offset end = base;
  RETURN_IF_ERROR(reader.skip_to_first([&](const kafka::BatchHeader& passed) {
    end = passed.end_offset();
    if (passed.max_timestamp <= max_timestamp) return;
    max_timestamp = passed.max_timestamp;
    max_timestamp_offset = passed.last_offset();
  }));

  auto kept_index = std::make_shared<SegmentIndex>(*read.index);
  kept_index->cut(static_cast<std::uint32_t>(end - base), reader.position());
  if (!kept_index->times().empty() && kept_index->times().back().timestamp >= max_timestamp) {
    max_timestamp = kept_index->times().back().timestamp;
    max_timestamp_offset = base + kept_index->times().back().relative_offset;
  }
  ProducerReplay replay = plan.producers;
  replay.end = end;
  ASSIGN_OR_RETURN(ProducerState producers, replay_producers(files, replay));
  return TruncationPoint{read.from,
                         end,
                         reader.position(),
                         base,
                         read.files,
                         read.generation,
                         std::move(kept_index),
                         max_timestamp,
                         max_timestamp_offset,
                         std::move(producers)};
}

}  // namespace millrace::storage
