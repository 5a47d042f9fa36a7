#include "storage/producer_replay.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/crc32c.h"
#include "proto/kafka/records/batch_header.h"
#include "storage/read_ahead.h"
#include "storage/segment/index_files.h"
#include "storage/segment/sum.h"
#include "storage/whole_file.h"

namespace millrace::storage {

namespace {

/// Nothing when a file that it needs is missing, or is not the one that the snapshot means.
Result<std::optional<AbortedIndex>> load_aborted(FileSystem& files, const ProducerReplay& replay,
                                                 const ProducerSnapshot& snapshot) {
  const std::optional<AbortedIndex> unusable;
  AbortedIndex index;
  for (const AbortedFile& file : snapshot.aborted_files) {
    if (file.last_marker < replay.log_start) continue;
    ASSIGN_OR_RETURN(const auto bytes, read_whole_file(files, file.path(replay.directory)));
    if (!bytes && file.last_marker < replay.compacted_end) continue;
    if (!bytes || crc32c(*bytes) != file.crc) return unusable;
    const auto entries = decode_aborted(*bytes);
    if (!entries || entries->size() != kAbortedFileEntries) return unusable;
    index.restore(file, *entries);
  }
  for (const AbortedTransaction& aborted : snapshot.aborted) index.add(aborted);
  return std::optional(std::move(index));
}

bool has_open_transaction(const ProducerSnapshot& snapshot) {
  return std::ranges::any_of(snapshot.producers,
                             [](const auto& each) { return each.second.is_in_transaction(); });
}

/// The newest readable snapshot at or below `end`; its offset, or the log's start without one.
Result<Offset> load_snapshot(FileSystem& files, const ProducerReplay& replay,
                             ProducerState& state) {
  for (auto at = replay.snapshots.rbegin(); at != replay.snapshots.rend(); ++at) {
    if (*at > replay.end || *at < replay.log_start) continue;
    ASSIGN_OR_RETURN(const auto bytes,
                     read_whole_file(files, snapshot_path(replay.directory, *at)));
    if (!bytes) continue;
    const auto snapshot = decode_producer_snapshot(*bytes);
    // A transaction whose marker is gone would stay open for ever.
    if (!snapshot || (*at < replay.purged_end && has_open_transaction(*snapshot))) continue;
    ASSIGN_OR_RETURN(auto aborted, load_aborted(files, replay, *snapshot));
    if (!aborted) continue;
    state.aborted() = std::move(*aborted);
    state.markers().restore(snapshot->markers);
    for (const auto& [id, entry] : snapshot->producers) state.restore(id, entry, replay.now);
    state.on_snapshot(snapshot->has_batches);
    return *at;
  }
  return replay.log_start;
}

/// Where reading begins: in which segment, and at which byte of it.
struct ReplayStart {
  std::size_t segment;
  std::uint64_t position;
};

/// Returns the position of a batch that begins at or before both `offset` and `position`.
std::uint64_t find_batch(FileSystem& files, const TopicPartitionId& id,
                         const ReplaySegment& segment, Offset offset, std::uint64_t position) {
  const Offset base = segment.files->base_offset;
  if (offset <= base || position == 0) return 0;
  const auto relative =
      static_cast<std::uint32_t>(std::min<std::int64_t>(offset - base, INT32_MAX));
  const auto search = [&](const SegmentIndex& index) {
    return index.entry_at_or_before(std::min(position, index.floor_position(relative)));
  };
  if (segment.index && (!segment.index->is_tail() || search(*segment.index) > 0))
    return search(*segment.index);
  // The files may be corrupt, or belong to a compacted segment by now.
  const auto loaded = load_index(files, *segment.files, segment.bytes);
  const auto sum = loaded
                       ? find_sum((*loaded)->sums(), static_cast<std::uint32_t>(search(**loaded)))
                       : std::nullopt;
  std::array<std::uint8_t, kafka::kBatchHeaderBytes> header{};
  const bool is_right = sum && segment.files->log->read_at(sum->position, header) &&
                        sum_of(id, header) == sum->crc &&
                        kafka::read_batch_header(header).base_offset <= offset;
  return is_right ? sum->position : 0;
}

/// So that everything from `from` on is seen, and `look_back` bytes before it, which may begin
/// in an earlier segment.
ReplayStart find_start(FileSystem& files, const ProducerReplay& replay, Offset from,
                       std::uint64_t look_back) {
  const auto& segments = replay.segments;
  std::size_t number = 0;
  while (number + 1 < segments.size() && segments[number + 1].files->base_offset <= from) ++number;
  std::uint64_t position = find_batch(files, replay.id, segments[number], from, UINT64_MAX);
  if (look_back == 0) return {number, position};
  for (; position < look_back && number > 0; --number) {
    look_back -= position;
    position = segments[number - 1].bytes;
  }
  position -= std::min(position, look_back);
  return {number, find_batch(files, replay.id, segments[number], from, position)};
}

Result<std::optional<kafka::TransactionMarker>> marker_at(File& file, std::uint64_t position,
                                                          const kafka::BatchHeader& header) {
  if (!header.is_control()) return std::optional<kafka::TransactionMarker>();
  std::vector<std::uint8_t> batch(std::min(header.total_bytes(), kafka::kMarkerBytes));
  ASSIGN_OR_RETURN(const auto got, file.read_at(position, batch));
  return kafka::read_marker(header, ByteView(batch).first(got));
}

/// Reads batch headers and markers alone.
Status replay_segment(const ReplaySegment& segment, std::uint64_t position, Offset from,
                      const ProducerReplay& replay, ProducerState& state) {
  std::vector<std::uint8_t> bytes(kafka::kBatchHeaderBytes);
  ReadAhead ahead(*segment.files->log);
  std::uint64_t batch_bytes = 0;  // of the last one
  while (position + bytes.size() <= segment.bytes) {
    // Behind large batches little of it would be used.
    if (batch_bytes < kDiskReadBytes) ahead.reach(position, bytes.size());
    ASSIGN_OR_RETURN(const auto got, segment.files->log->read_at(position, bytes));
    if (got < bytes.size()) break;
    const kafka::BatchHeader header = kafka::read_batch_header(bytes);
    if (header.batch_length < 0 || header.base_offset >= replay.end) break;
    if (header.producer_id != kNoProducerId) {
      if (header.end_offset() > from) {
        ASSIGN_OR_RETURN(const auto marker, marker_at(*segment.files->log, position, header));
        state.update(header, replay.now, marker);
      } else if (state.snapshot_lacks_batches()) {
        state.recall(header);
      }
    }
    batch_bytes = header.total_bytes();
    position += batch_bytes;
  }
  return {};
}

}  // namespace

Result<ProducerState> replay_producers(FileSystem& files, const ProducerReplay& replay) {
  ProducerState state(replay.producers_max);
  state.markers().set_log_start(replay.log_start);
  ASSIGN_OR_RETURN(const Offset from, load_snapshot(files, replay, state));
  const std::uint64_t look_back = state.snapshot_lacks_batches() ? kReplayLookBackBytes : 0;
  if (replay.segments.empty() || (from == replay.end && look_back == 0)) return state;
  ReplayStart start = find_start(files, replay, from, look_back);
  for (; start.segment < replay.segments.size(); ++start.segment) {
    RETURN_IF_ERROR(
        replay_segment(replay.segments[start.segment], start.position, from, replay, state));
    start.position = 0;
  }
  return state;
}

}  // namespace millrace::storage
