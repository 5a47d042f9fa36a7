#include "storage/segment/read_plan.h"

#include "proto/kafka/records/batch_header.h"
#include "proto/kafka/records/record_scanner.h"
#include "storage/segment/index_files.h"
#include "storage/segment/segment_reader.h"
#include "storage/whole_file.h"

namespace millrace::storage {

namespace {

using kafka::BatchHeader;

constexpr std::size_t kDecompressedBytesMax = 256 << 20;

Result<ReadResult> carry_out(const ReadPlan& plan, std::shared_ptr<const SegmentIndex> index,
                             ReadFrom from, ReadMemory& memory) {
  SegmentReader reader(plan, std::move(index), from, memory);
  RETURN_IF_ERROR(reader.skip_to_first_past_damage());
  return reader.collect();
}

/// The first record of one batch at or after `from` that is new enough.
Result<FoundRecord> find_in_batch(const BatchHeader& header, ByteView batch, Offset from,
                                  TimestampMs timestamp) {
  FoundRecord found;
  const Status scanned =
      kafka::scan_records(header, batch, kDecompressedBytesMax, [&](const auto& record) {
        if (found.offset == kNoOffset && record.offset >= from && record.timestamp >= timestamp)
          found = {record.offset, record.timestamp, header.leader_epoch};
      });
  if (found.offset == kNoOffset) RETURN_IF_ERROR(scanned);
  return found;
}

}  // namespace

Result<FoundRecord> find_in_batches(ByteView bytes, Offset from, TimestampMs timestamp) {
  while (!bytes.empty()) {
    const BatchHeader header = kafka::read_batch_header(bytes);
    if (header.max_timestamp >= timestamp) {
      ASSIGN_OR_RETURN(const FoundRecord found, find_in_batch(header, bytes, from, timestamp));
      if (found.offset != kNoOffset) return found;
    }
    bytes = bytes.subspan(header.total_bytes());
  }
  return FoundRecord{};
}

Result<ReadResult> read_cached(const ReadPlan& plan, ReadMemory& memory) {
  if (!plan.index) return fail(ErrorCode::kWouldBlock, "the segment's index is not in memory");
  return carry_out(plan, plan.index, ReadFrom::kPageCache, memory);
}

Result<ReadResult> read_now(FileSystem& files, const ReadPlan& plan, ReadMemory& memory) {
  if (plan.index) return carry_out(plan, plan.index, ReadFrom::kDisk, memory);
  if (const auto part = load_index_part(files, plan); part && *part) {
    // Only the whole index can show that the segment is corrupt.
    if (auto result = carry_out(plan, *part, ReadFrom::kDisk, memory)) return result;
  }
  ASSIGN_OR_RETURN(auto index, load_index(files, *plan.files, plan.end));
  ASSIGN_OR_RETURN(ReadResult result, carry_out(plan, index, ReadFrom::kDisk, memory));
  result.loaded = std::move(index);
  return result;
}

Result<ReadResult> read_now(FileSystem& files, const ReadPlan& plan) {
  HeapMemory memory;
  return read_now(files, plan, memory);
}

Result<FoundRecord> find_by_time(FileSystem& files, const ReadPlan& plan, TimestampMs timestamp) {
  ReadPlan step = plan;
  if (!step.index) {
    ASSIGN_OR_RETURN(const auto times, read_whole_file(files, plan.files->path(".timeindex")));
    const auto older =
        times ? SegmentIndex::decode({}, *times, {}, plan.end).floor_offset_by_time(timestamp)
              : std::nullopt;
    if (older) step.from = std::max(step.from, plan.files->base_offset + *older + 1);
  }
  while (step.from < step.limit) {
    ASSIGN_OR_RETURN(const ReadResult read, read_now(files, step));
    if (read.bytes.empty()) return FoundRecord{};
    for (const SharedBytes& piece : read.bytes.pieces()) {
      ASSIGN_OR_RETURN(const FoundRecord found,
                       find_in_batches(piece.view(), plan.from, timestamp));
      if (found.offset != kNoOffset) return found;
    }
    if (read.loaded) step.index = read.loaded;
    step.from = read.next;
    step.position = read.next_position;
  }
  return FoundRecord{};
}

}  // namespace millrace::storage
