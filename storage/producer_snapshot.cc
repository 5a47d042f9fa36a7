#include <fmt/format.h>

#include "base/crc32c.h"
#include "storage/planted.h"
#include "storage/producer_state.h"

namespace millrace::storage {

namespace {

// docs/formats/producer_snapshot.md
constexpr std::int16_t kSnapshotVersion = 1;
constexpr std::size_t kSnapshotCrcAt = 2;
constexpr std::size_t kCountAt = 6;
constexpr std::size_t kEntriesAt = 10;
constexpr std::size_t kEntryBytes = 46;
static_assert(kEntryBytes == 8 + 2 + 4 + 8 + 4 + 8 + 4 + 8);
// Behind the entries, where a log has aborted transactions: the count of their files, each file,
// and the transactions that are in none.
constexpr std::size_t kFileCountBytes = 4;
constexpr std::size_t kFileBytes = 8 + 8 + 4;
// Before them, where the log has recent markers: their count with this bit, and each range.
constexpr std::uint32_t kMarkerCountBit = 1U << 31;
constexpr std::size_t kMarkerCountBytes = 4;
constexpr std::size_t kMarkerRangeBytes = 8 + 8;

void write_entry(std::uint8_t* at, ProducerId id, const ProducerEntry& entry) {
  const ProducerBatch last = entry.batches.empty()
                                 ? ProducerBatch{kNoSequence, kNoOffset, 0, entry.last_seen}
                                 : entry.batches.back();
  store_be(at, id.value());
  store_be(at + 8, entry.epoch.value());
  store_be(at + 10, last.last_sequence.value());
  store_be(at + 14, last.last_offset.value());
  store_be(at + 22, last.offset_delta);
  store_be(at + 26, last.timestamp.value());
  store_be(at + 34, entry.coordinator_epoch.value());
  store_be(at + 38, (planted(Bug::kOpenNotSaved) ? kNoOffset : entry.open_from).value());
}

std::pair<ProducerId, ProducerEntry> read_entry(const std::uint8_t* at) {
  ProducerEntry entry;
  entry.epoch = ProducerEpoch(load_be<std::int16_t>(at + 8));
  ProducerBatch last;
  last.last_sequence = Sequence(load_be<std::int32_t>(at + 10));
  last.last_offset = Offset(load_be<std::int64_t>(at + 14));
  last.offset_delta = load_be<std::int32_t>(at + 22);
  last.timestamp = TimestampMs(load_be<std::int64_t>(at + 26));
  if (last.last_offset != kNoOffset) entry.batches.push_back(last);
  entry.coordinator_epoch = LeaderEpoch(load_be<std::int32_t>(at + 34));
  entry.open_from = Offset(load_be<std::int64_t>(at + 38));
  entry.last_seen = last.timestamp;
  return {ProducerId(load_be<std::int64_t>(at)), std::move(entry)};
}

void write_aborted(const AbortedIndex& aborted, std::vector<std::uint8_t>& bytes) {
  const std::size_t begin = bytes.size();
  bytes.resize(begin + kFileCountBytes + aborted.files().size() * kFileBytes);
  std::uint8_t* at = bytes.data() + begin;
  store_be(at, static_cast<std::uint32_t>(aborted.files().size()));
  at += kFileCountBytes;
  for (const AbortedFile& file : aborted.files()) {
    store_be(at, file.first_marker.value());
    store_be(at + 8, file.last_marker.value());
    store_be(at + 16, file.crc);
    at += kFileBytes;
  }
  const auto unfiled = encode_aborted(aborted.unfiled());
  bytes.insert(bytes.end(), unfiled.begin(), unfiled.end());
}

void write_markers(const RecentMarkers& markers, std::vector<std::uint8_t>& bytes) {
  const std::size_t begin = bytes.size();
  const auto ranges = markers.ranges();
  bytes.resize(begin + kMarkerCountBytes + ranges.size() * kMarkerRangeBytes);
  std::uint8_t* at = bytes.data() + begin;
  store_be(at, static_cast<std::uint32_t>(ranges.size()) | kMarkerCountBit);
  at += kMarkerCountBytes;
  for (const RecentMarkers::Range& range : ranges) {
    store_be(at, range.begin.value());
    store_be(at + 8, range.end.value());
    at += kMarkerRangeBytes;
  }
}

/// Returns the bytes that follow the markers; all of them if the snapshot has none.
Result<ByteView> read_markers(ByteView bytes, ProducerSnapshot& into) {
  if (bytes.size() < kMarkerCountBytes) return bytes;
  const auto field = load_be<std::uint32_t>(bytes.data());
  if ((field & kMarkerCountBit) == 0) return bytes;
  const std::size_t count = field & ~kMarkerCountBit;
  bytes = bytes.subspan(kMarkerCountBytes);
  if (count > RecentMarkers::kRangesMax || bytes.size() < count * kMarkerRangeBytes)
    return fail(ErrorCode::kCorrupt, "the producer snapshot has a wrong count of markers");
  for (std::size_t i = 0; i < count; ++i, bytes = bytes.subspan(kMarkerRangeBytes)) {
    const RecentMarkers::Range range{Offset(load_be<std::int64_t>(bytes.data())),
                                     Offset(load_be<std::int64_t>(bytes.data() + 8))};
    const Offset last_end = into.markers.empty() ? kNoOffset : into.markers.back().end;
    if (range.begin <= last_end || range.end <= range.begin)
      return fail(ErrorCode::kCorrupt, "the markers in the producer snapshot are not in order");
    into.markers.push_back(range);
  }
  return bytes;
}

Status read_aborted(ByteView bytes, ProducerSnapshot& into) {
  if (bytes.size() < kFileCountBytes ||
      load_be<std::uint32_t>(bytes.data()) > (bytes.size() - kFileCountBytes) / kFileBytes)
    return fail(ErrorCode::kCorrupt, "the producer snapshot ends within its list of files");
  into.aborted_files.resize(load_be<std::uint32_t>(bytes.data()));
  bytes = bytes.subspan(kFileCountBytes);
  for (AbortedFile& file : into.aborted_files) {
    file = {Offset(load_be<std::int64_t>(bytes.data())),
            Offset(load_be<std::int64_t>(bytes.data() + 8)),
            load_be<std::uint32_t>(bytes.data() + 16)};
    bytes = bytes.subspan(kFileBytes);
  }
  ASSIGN_OR_RETURN(into.aborted, decode_aborted(bytes));
  return {};
}

}  // namespace

std::string snapshot_path(const std::string& directory, Offset offset) {
  return fmt::format("{}/{:020}.snapshot", directory, offset.value());
}

std::vector<std::uint8_t> encode_producer_snapshot(const ProducerState& state, bool with_markers) {
  std::vector<std::uint8_t> bytes(kEntriesAt);
  std::int32_t count = 0;
  for (const auto& [id, entry] : state.producers()) {
    bytes.resize(bytes.size() + kEntryBytes);
    write_entry(bytes.data() + bytes.size() - kEntryBytes, id, entry);
    ++count;
  }
  if (with_markers && !state.markers().ranges().empty()) write_markers(state.markers(), bytes);
  if (!state.aborted().empty()) write_aborted(state.aborted(), bytes);
  store_be(bytes.data(), kSnapshotVersion);
  store_be(bytes.data() + kCountAt, count);
  store_be(bytes.data() + kSnapshotCrcAt, crc32c(ByteView(bytes).subspan(kCountAt)));
  return bytes;
}

Result<ProducerSnapshot> decode_producer_snapshot(ByteView bytes) {
  if (bytes.size() < kEntriesAt || load_be<std::int16_t>(bytes.data()) != kSnapshotVersion) {
    return fail(ErrorCode::kCorrupt, "not a producer snapshot of version 1");
  }
  const auto count = load_be<std::uint32_t>(bytes.data() + kCountAt);
  const std::uint64_t entries_end = kEntriesAt + std::uint64_t{count} * kEntryBytes;
  if (bytes.size() < entries_end) {
    return fail(ErrorCode::kCorrupt,
                fmt::format("producer snapshot of {} bytes for {} entries", bytes.size(), count));
  }
  if (crc32c(bytes.subspan(kCountAt)) != load_be<std::uint32_t>(bytes.data() + kSnapshotCrcAt)) {
    return fail(ErrorCode::kCorrupt, "the producer snapshot does not match its CRC-32C");
  }
  ProducerSnapshot snapshot;
  snapshot.producers.reserve(count);
  for (std::uint32_t i = 0; i < count; ++i)
    snapshot.producers.push_back(read_entry(bytes.data() + kEntriesAt + i * kEntryBytes));
  ASSIGN_OR_RETURN(const ByteView aborted, read_markers(bytes.subspan(entries_end), snapshot));
  if (!aborted.empty()) RETURN_IF_ERROR(read_aborted(aborted, snapshot));
  return snapshot;
}

}  // namespace millrace::storage
