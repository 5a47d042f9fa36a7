#include "storage/compaction/compaction.h"

#include <fmt/format.h>

#include <algorithm>

#include "proto/kafka/records/compression.h"
#include "storage/compaction/surviving_records.h"
#include "storage/planted.h"
#include "storage/segment/index_files.h"
#include "storage/segment/read_plan.h"
#include "storage/segment/segment_reader.h"
#include "storage/whole_file.h"
#include "storage/writer/space_reserve.h"

namespace millrace::storage {

namespace {

constexpr std::size_t kReadBytes = 1 << 20;

/// Adds the file and the position to an error about a batch's records, which has neither.
Error located(const Error& error, const CompactionPlan::Source& source, std::uint64_t position) {
  const bool is_of_records = error.code != ErrorCode::kShuttingDown &&
                             error.code != ErrorCode::kNoSpace && error.code != ErrorCode::kIo;
  if (!is_of_records) return error;
  return {error.code,
          fmt::format("{} at byte {}: {}", source.files->path(".log"), position, error.message)};
}

}  // namespace

Compaction::Compaction(CompactionPlan plan, std::size_t key_map_bytes)
    : plan_(std::move(plan)),
      aborted_(plan_.aborted),
      key_map_bytes_(std::max(key_map_bytes, KeyMap::kBytesMin)),
      end_(plan_.segments.back().end_offset),
      number_(plan_.first_number) {}

Result<std::optional<Replacement>> Compaction::run(FileSystem& files, Pace& pace) {
  if (!has_keys_) RETURN_IF_ERROR(read_keys(files, pace));
  // Replaced files free their space only when the last reference to them is dropped.
  for (std::size_t i = 0; i < next_; ++i) plan_.segments[i].files.reset();
  refill_reserve(files, directory_of(plan_.directory));
  while (next_ < plan_.segments.size() && plan_.segments[next_].files->base_offset < end_) {
    ASSIGN_OR_RETURN(auto replacement, rewrite_next(files, pace));
    if (replacement) return replacement;
  }
  if (skip_error_) return fail(*skip_error_);
  return std::optional<Replacement>();
}

Result<std::optional<Replacement>> Compaction::rewrite_next(FileSystem& files, Pace& pace) {
  const std::size_t first = next_;
  auto replacement = rewrite_group(files, pace);
  if (replacement || replacement.error().code != ErrorCode::kNoSpace) return replacement;
  refill_reserve(files, directory_of(plan_.directory));
  if (is_short_of_space_) skip_error_ = replacement.error();
  next_ = is_short_of_space_ ? first + 1 : first;
  is_short_of_space_ = true;
  // A skipped segment may keep the records that a tombstone or marker applies to.
  plan_.purge_end = Offset(0);
  last_epoch_ = kNoLeaderEpoch;
  return std::optional<Replacement>();
}

Status Compaction::spend(Pace& pace, std::uint64_t bytes) {
  if (pace.spend(bytes)) return {};
  return fail(ErrorCode::kShuttingDown, "the node stops");
}

/// Every batch is verified as in any other read.
Status Compaction::for_each_batch(FileSystem& files, const Source& source,
                                  const std::shared_ptr<const SegmentIndex>& index, Offset from,
                                  Pace& pace, const OnBatch& on_batch) {
  const bool is_cached = has_keys_ && source.end_offset > plan_.compacted_end;
  from = std::max(from, source.files->base_offset);
  const auto relative = static_cast<std::uint32_t>(from - source.files->base_offset);
  HeapMemory memory;
  ReadPlan plan{plan_.id,     source.files,
                from,         source.end_offset,
                kReadBytes,   std::min(index->read_position(relative), source.bytes),
                source.bytes, 0,
                index};
  while (plan.position < source.bytes) {
    const auto read = read_now(files, plan, memory);
    if (!read) {
      unreadable_ = source.files->base_offset;
      return fail(read.error());
    }
    if (read->bytes.empty()) break;
    work_.bytes_read += read->bytes.size();
    // Bytes that were just read for their keys are in the page cache, and cost no disk I/O.
    RETURN_IF_ERROR(spend(pace, is_cached ? 0 : read->bytes.size()));
    std::uint64_t position = read->next_position - read->bytes.size();
    for (const SharedBytes& piece : read->bytes.pieces()) {
      for (ByteView rest = piece.view(); !rest.empty();) {
        const kafka::BatchHeader header = kafka::read_batch_header(rest);
        const auto more = on_batch(header, rest.first(header.total_bytes()));
        if (!more) return fail(located(more.error(), source, position));
        if (!*more) return {};
        rest = rest.subspan(header.total_bytes());
        position += header.total_bytes();
      }
    }
    plan.from = read->next;
    plan.position = read->next_position;
  }
  return {};
}

/// Reads the keys of the dirty part until the key map is full; the next pass continues from there.
Status Compaction::read_keys(FileSystem& files, Pace& pace) {
  const auto first_dirty =
      std::find_if(plan_.segments.begin(), plan_.segments.end(),
                   [&](const Source& each) { return each.end_offset > plan_.compacted_end; });
  const Offset from = std::max(plan_.compacted_end, plan_.log_start);
  // At most one key a record.
  keys_.emplace(from, std::max<std::int64_t>(0, end_ - from), key_map_bytes_);
  std::vector<std::uint8_t> storage;
  bool is_full = false;
  for (auto source = first_dirty; source != plan_.segments.end() && !is_full; ++source) {
    ASSIGN_OR_RETURN(const auto index, load_index(files, *source->files, source->bytes));
    const auto note = [&](const kafka::BatchHeader& header, ByteView batch) -> Result<bool> {
      if (header.is_control()) return true;
      if (aborted_.transaction_of(header) != nullptr && !planted(Bug::kAbortedKeyCounted))
        return true;
      ASSIGN_OR_RETURN(const ByteView body,
                       kafka::batch_body(header, batch, kafka::kDecompressedBytesMax, storage));
      kafka::RecordReader reader(header, body);
      kafka::RecordView record;
      for (;;) {
        ASSIGN_OR_RETURN(const bool more, reader.next(record));
        if (!more) return true;
        if (record.offset < from || !record.key) continue;
        if (keys_->put(*record.key, record.offset)) continue;
        // This batch's keys that are already in the map stay valid: their records exist.
        end_ = std::max(record.offset, from);
        is_full = true;
        return false;
      }
    };
    RETURN_IF_ERROR(for_each_batch(files, *source, index, from, pace, note));
  }
  has_keys_ = true;
  return {};
}

/// Merges as many segments as fit into one. Returns nothing for a single segment that is unchanged.
Result<std::optional<Replacement>> Compaction::rewrite_group(FileSystem& files, Pace& pace) {
  const std::size_t first = next_;
  const Offset base = plan_.segments[first].files->base_offset;
  SegmentRewrite into(files, plan_.id, plan_.directory, base, number_, plan_.config,
                      is_short_of_space_);
  Replacement replacement{plan_.first_number, number_, {}, {}, {}, {}};
  const auto give_up = [&](const Error& error) {
    into.discard();
    return fail(error);
  };
  has_changed_ = false;
  last_dropped_.reset();
  for (; next_ < plan_.segments.size(); ++next_) {
    const Source& source = plan_.segments[next_];
    const auto index = load_index(files, *source.files, source.bytes);
    if (!index) return give_up(index.error());
    const bool fits =
        !is_short_of_space_ && into.has_room_for(source.bytes, **index, source.end_offset);
    if (next_ > first && (!fits || source.files->base_offset >= end_)) break;
    if (const auto copied = copy(files, source, *index, into, pace); !copied)
      return give_up(copied.error());
    replacement.replaced.push_back(source.files);
    replacement.old_indexes.push_back(*index);
  }
  if (next_ == first + 1 && !has_changed_) {
    into.discard();
    return std::optional<Replacement>();
  }
  const Offset end = plan_.segments[next_ - 1].end_offset;
  if (last_dropped_) {  // the segment still ends where the next one begins
    const auto last = empty_batch(*std::exchange(last_dropped_, std::nullopt));
    if (const auto added = into.add(kafka::read_batch_header(last), last); !added)
      return give_up(added.error());
  }
  auto segment = into.finish(end);
  if (!segment) return give_up(segment.error());
  // Reads in progress continue on the old files after those are unlinked.
  for (const auto& old : replacement.replaced) {
    if (const auto kept = old->log->keep_open(); !kept) return give_up(kept.error());
  }
  ++number_;
  replacement.segment = std::move(*segment);
  replacement.marks = {end_, purged_end_};
  return std::optional(std::move(replacement));
}

Status Compaction::copy(FileSystem& files, const Source& source,
                        const std::shared_ptr<const SegmentIndex>& index, SegmentRewrite& into,
                        Pace& pace) {
  return for_each_batch(files, source, index, source.files->base_offset, pace,
                        [&](const kafka::BatchHeader& header, ByteView batch) -> Result<bool> {
                          RETURN_IF_ERROR(add(header, batch, into, pace));
                          return true;
                        });
}

Status Compaction::add(const kafka::BatchHeader& header, ByteView batch, SegmentRewrite& into,
                       Pace& pace) {
  const auto write = [&](const kafka::BatchHeader& what, ByteView bytes) -> Status {
    has_changed_ = has_changed_ || last_dropped_;
    last_dropped_.reset();
    last_epoch_ = header.leader_epoch;
    work_.bytes_written += bytes.size();
    RETURN_IF_ERROR(spend(pace, bytes.size()));
    return into.add(what, bytes);
  };
  if (header.is_control() && header.record_count > 0) {
    if (marker_stays(header)) return write(header, batch);
    purged_end_ = std::max(purged_end_, plan_.purged_end_after_marker);
    has_changed_ = true;
    last_dropped_ = header;
    return {};
  }
  if (header.record_count == 0) {
    if (is_needed_when_empty(header)) return write(header, batch);
    // If this batch is the last of the segment, rewrite_group() writes it after all.
    has_changed_ = has_changed_ || last_dropped_;
    last_dropped_ = header;
    return {};
  }
  SurvivingRecords left;
  if (aborted_.transaction_of(header) == nullptr) {
    ASSIGN_OR_RETURN(
        left, keep_records(header, batch, [&](const auto& record) { return stays(record); }));
  }
  // Even if this pass removes the records: a replica may have copied them during the pass.
  if (header.is_transactional() && !planted(Bug::kMarkerPurgedEarly))
    awaiting_marker_.insert(header.producer_id);
  if (left.count == header.record_count) return write(header, batch);
  has_changed_ = true;
  if (left.count > 0) return write(kafka::read_batch_header(left.batch), left.batch);
  if (!is_needed_when_empty(header)) {
    last_dropped_ = header;
    return {};
  }
  const auto empty = empty_batch(header);
  return write(kafka::read_batch_header(empty), empty);
}

bool Compaction::stays(const kafka::RecordView& record) {
  if (record.offset < plan_.log_start) return false;
  if (!record.key) return true;  // from before the topic was compacted
  if (keys_->last(*record.key) > record.offset) return false;
  if (record.value || record.offset >= plan_.purge_end) return true;
  purged_end_ = std::max(purged_end_, record.offset + 1);
  return false;
}

bool Compaction::marker_stays(const kafka::BatchHeader& header) {
  const bool ends_records = awaiting_marker_.erase(header.producer_id) > 0;
  const auto last = plan_.last_markers.find(header.producer_id);
  return ends_records || !header.is_transactional() || header.base_offset >= plan_.purge_end ||
         plan_.purged_end_after_marker == kNoOffset || is_needed_when_empty(header) ||
         (last != plan_.last_markers.end() && header.base_offset >= last->second);
}

bool Compaction::is_needed_when_empty(const kafka::BatchHeader& header) const {
  return header.leader_epoch != last_epoch_ ||
         std::binary_search(plan_.producer_batch_ends.begin(), plan_.producer_batch_ends.end(),
                            header.last_offset());
}

}  // namespace millrace::storage
