#include "storage/log/truncation.h"

#include <algorithm>

#include "storage/segment/segment_reader.h"

namespace millrace::storage {

namespace {

/// Nothing of the segment stays, and nothing of it is read: it may be damaged.
Result<Cut> cut_whole(FileSystem& files, const TruncationPlan& plan) {
  const ReadPlan& read = plan.read;
  ProducerReplay replay = plan.producers;
  replay.end = read.from;
  std::erase_if(replay.segments, [&](const auto& each) { return each.files == read.files; });
  ASSIGN_OR_RETURN(ProducerState producers, replay_producers(files, replay));
  return Cut{read.from,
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

Result<Cut> locate_cut(FileSystem& files, const TruncationPlan& plan) {
  if (plan.read.from == plan.read.files->base_offset) return cut_whole(files, plan);
  ReadPlan read = plan.read;
  if (!read.index) {
    ASSIGN_OR_RETURN(read.index, load_index(files, *read.files, read.end));
  }
  const Offset base = read.files->base_offset;
  // The walk begins at a batch that stays: the time index then tells of everything before it.
  const auto relative = static_cast<std::uint32_t>(read.from - base);
  read.position = std::min(read.index->floor_position(relative - 1), read.end);
  TimestampMs max_timestamp = kNoTimestamp;
  Offset max_timestamp_offset = kNoOffset;
  HeapMemory memory;
  SegmentReader reader(read, read.index, ReadFrom::kDisk, memory);
  // Not the offset asked for: before a gap the log ends where its last batch does.
  Offset end = base;
  RETURN_IF_ERROR(reader.skip_to_first([&](const kafka::BatchHeader& passed) {
    end = passed.end_offset();
    if (passed.max_timestamp <= max_timestamp) return;
    max_timestamp = passed.max_timestamp;
    max_timestamp_offset = passed.last_offset();
  }));

  auto cut_index = std::make_shared<SegmentIndex>(*read.index);
  cut_index->cut(static_cast<std::uint32_t>(end - base), reader.position());
  if (!cut_index->times().empty() && cut_index->times().back().timestamp >= max_timestamp) {
    max_timestamp = cut_index->times().back().timestamp;
    max_timestamp_offset = base + cut_index->times().back().relative_offset;
  }
  ProducerReplay replay = plan.producers;
  replay.end = end;
  ASSIGN_OR_RETURN(ProducerState producers, replay_producers(files, replay));
  return Cut{read.from,
             end,
             reader.position(),
             base,
             read.files,
             read.generation,
             std::move(cut_index),
             max_timestamp,
             max_timestamp_offset,
             std::move(producers)};
}

}  // namespace millrace::storage
