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

// Before those, from millrace.version 5 on: the count of earlier batches with this bit, and each
// batch.
constexpr std::uint32_t kBatchCountBit = 1U << 30;
constexpr std::size_t kBatchCountBytes = 4;
constexpr std::size_t kEarlierBatchBytes = 4 + 4 + 8 + 4 + 8;

void write_batch(std::uint8_t* at, const ProducerBatch& batch) {
  store_be(at, batch.last_sequence.value());
  store_be(at + 4, batch.last_offset.value());
  store_be(at + 12, batch.offset_delta);
  store_be(at + 16, batch.timestamp.value());
}

ProducerBatch read_batch(const std::uint8_t* at) {
  return {Sequence(load_be<std::int32_t>(at)), Offset(load_be<std::int64_t>(at + 4)),
          load_be<std::int32_t>(at + 12), TimestampMs(load_be<std::int64_t>(at + 16))};
}

void write_earlier_batches(const ProducerState& state, std::vector<std::uint8_t>& bytes) {
  const std::size_t begin = bytes.size();
  bytes.resize(begin + kBatchCountBytes);
  std::uint32_t count = 0;
  std::uint32_t number = 0;
  for (const auto& [id, entry] : state.producers()) {
    for (std::size_t i = 0; i + 1 < entry.batches.size(); ++i, ++count) {
      bytes.resize(bytes.size() + kEarlierBatchBytes);
      std::uint8_t* const at = bytes.data() + bytes.size() - kEarlierBatchBytes;
      store_be(at, number);
      write_batch(at + 4, entry.batches[i]);
    }
    ++number;
  }
  store_be(bytes.data() + begin, count | kBatchCountBit);
}

/// Returns the bytes that follow the earlier batches; all of them if the snapshot has none.
Result<ByteView> read_earlier_batches(ByteView bytes, ProducerSnapshot& into) {
  const std::uint32_t field =
      bytes.size() < kBatchCountBytes ? 0 : load_be<std::uint32_t>(bytes.data());
  into.has_batches = (field & (kBatchCountBit | kMarkerCountBit)) == kBatchCountBit;
  if (!into.has_batches) return bytes;
  bytes = bytes.subspan(kBatchCountBytes);
  const auto wrong = [] {
    return fail(ErrorCode::kCorrupt,
                "the earlier batches in the producer snapshot do not fit its entries");
  };
  for (std::uint32_t left = field & ~kBatchCountBit; left > 0;
       --left, bytes = bytes.subspan(kEarlierBatchBytes)) {
    if (bytes.size() < kEarlierBatchBytes ||
        load_be<std::uint32_t>(bytes.data()) >= into.producers.size())
      return wrong();
    auto& batches = into.producers[load_be<std::uint32_t>(bytes.data())].second.batches;
    if (batches.empty() || batches.size() == kBatchesRemembered) return wrong();
    batches.reserve(kBatchesRemembered);
    batches.insert(batches.end() - 1, read_batch(bytes.data() + 4));
  }
  return bytes;
}

void write_entry(std::uint8_t* at, ProducerId id, const ProducerEntry& entry) {
  const ProducerBatch last = entry.batches.empty()
                                 ? ProducerBatch{kNoSequence, kNoOffset, 0, entry.last_seen}
                                 : entry.batches.back();
  store_be(at, id.value());
  store_be(at + 8, entry.epoch.value());
  write_batch(at + 10, last);
  store_be(at + 34, entry.coordinator_epoch.value());
  store_be(at + 38, (planted(Bug::kOpenNotSaved) ? kNoOffset : entry.open_from).value());
}

std::pair<ProducerId, ProducerEntry> read_entry(const std::uint8_t* at) {
  ProducerEntry entry;
  entry.epoch = ProducerEpoch(load_be<std::int16_t>(at + 8));
  const ProducerBatch last = read_batch(at + 10);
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

std::vector<std::uint8_t> encode_producer_snapshot(const ProducerState& state, bool with_markers,
                                                   bool with_batches) {
  std::vector<std::uint8_t> bytes(kEntriesAt);
  std::int32_t count = 0;
  for (const auto& [id, entry] : state.producers()) {
    bytes.resize(bytes.size() + kEntryBytes);
    write_entry(bytes.data() + bytes.size() - kEntryBytes, id, entry);
    ++count;
  }
  if (with_batches && count > 0) write_earlier_batches(state, bytes);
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
  ASSIGN_OR_RETURN(const ByteView markers,
                   read_earlier_batches(bytes.subspan(entries_end), snapshot));
  ASSIGN_OR_RETURN(const ByteView aborted, read_markers(markers, snapshot));
  if (!aborted.empty()) RETURN_IF_ERROR(read_aborted(aborted, snapshot));
  return snapshot;
}

}  // namespace millrace::storage
