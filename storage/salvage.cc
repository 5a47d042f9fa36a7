#include "storage/salvage.h"

#include <algorithm>
#include <array>
#include <set>

#include "proto/kafka/records/batch_header.h"
#include "storage/compaction/compaction_state.h"
#include "storage/compaction/surviving_records.h"
#include "storage/log/leader_epoch_cache.h"
#include "storage/segment/segment_name.h"
#include "storage/segment/sum.h"
#include "storage/whole_file.h"

namespace millrace::storage {

namespace {

using SegmentBytes = std::vector<std::uint8_t>;

/// Reads the file, with zeros for the blocks that the disk cannot read. A missing file reads as
/// empty.
Result<SegmentBytes> read_what_is_left(FileSystem& files, const std::string& path) {
  constexpr std::size_t kPieceBytes = 1 << 20;
  constexpr std::size_t kBlockBytes = 4 << 10;
  if (!files.exists(path).value_or(true)) return SegmentBytes();
  ASSIGN_OR_RETURN(const auto file, files.open(path, OpenMode::kReadUncached));
  ASSIGN_OR_RETURN(const auto size, file->size());
  SegmentBytes bytes(size);
  const auto read = [&](std::size_t at, std::size_t count) {
    return file->read_at(at,
                         MutableByteView(bytes).subspan(at, std::min(count, bytes.size() - at)));
  };
  for (std::size_t piece = 0; piece < size; piece += kPieceBytes) {
    if (read(piece, kPieceBytes)) continue;
    for (std::size_t at = piece; at < std::min(bytes.size(), piece + kPieceBytes);
         at += kBlockBytes) {
      const auto got = read(at, kBlockBytes);
      if (!got && got.error().code != ErrorCode::kIo) return fail(got.error());
    }
  }
  return bytes;
}

/// Returns the header of the batch at the start of `bytes`, if the batch matches its CRC.
std::optional<kafka::BatchHeader> intact_header(ByteView bytes) {
  if (bytes.size() < kafka::kBatchHeaderBytes || kafka::read_batch_header(bytes).magic != 2)
    return std::nullopt;
  const auto header = kafka::parse_batch_header(bytes);
  if (!header || !kafka::batch_crc_holds(*header, bytes)) return std::nullopt;
  return *header;
}

/// Scans the segments of one log in order. Batches that match their entry in the `.sum` file are
/// accepted first, and other batches only where they fit between those.
class Surveyor {
 public:
  Surveyor(const TopicPartitionId& id, LeaderEpochCache epochs, bool has_gaps)
      : id_(id), epochs_(std::move(epochs)), has_gaps_(has_gaps) {}

  /// The caller has set `survey.files` and `survey.end`.
  void walk(ByteView bytes, std::span<const SumEntry> recorded, SegmentSurvey& survey) {
    bytes_ = bytes;
    recorded_ = recorded;
    next_ = survey.files.base_offset;
    good_end_ = 0;
    recorded_end_ = recorded.empty() ? 0 : std::size_t{recorded.back().position} + 1;
    for (const SumEntry& sum : recorded) {
      if (sum.position < good_end_ || sum.position >= bytes.size()) continue;
      const auto header = intact_header(bytes.subspan(sum.position));
      if (!header || sum_of(id_, bytes.subspan(sum.position)) != sum.crc) continue;
      take_unproven(bytes.first(sum.position), header->base_offset, survey);
      take(sum, *header, survey);
    }
    take_unproven(bytes, survey.end, survey);
    if (good_end_ < bytes.size() || next_ < survey.end)
      survey.lost.push_back(lost(good_end_, bytes.size(), next_, std::max(next_, survey.end)));
  }

 private:
  void take(const SumEntry& sum, const kafka::BatchHeader& header, SegmentSurvey& survey) {
    if (sum.position > good_end_)
      survey.lost.push_back(lost(good_end_, sum.position, next_, header.base_offset));
    survey.sums.push_back(sum);
    next_ = header.end_offset();
    last_epoch_ = header.leader_epoch;
    if (header.is_control()) {
      in_transaction_.erase(header.producer_id);
    } else if (header.is_transactional()) {
      in_transaction_.insert(header.producer_id);
    }
    good_end_ = sum.position + header.total_bytes();
  }

  /// Accepts batches without a matching checksum entry in the rest of `bytes`, below offset `end`.
  void take_unproven(ByteView bytes, Offset end, SegmentSurvey& survey) {
    for (std::size_t at = good_end_; at < bytes.size(); at = std::max(at + 1, good_end_)) {
      const ByteView rest = bytes.subspan(at);
      const auto header = intact_header(rest);
      if (!header || header->end_offset() > end || !has_fitting_offset(*header, at) ||
          !has_fitting_epoch(*header, at, rest.subspan(header->total_bytes())))
        continue;
      take({static_cast<std::uint32_t>(at), sum_of(id_, rest)}, *header, survey);
      ++survey.unproven;
    }
  }

  /// The CRC does not cover the base offset. An intact batch inside corrupt bytes for which
  /// checksums are recorded is a misplaced one.
  [[nodiscard]] bool has_fitting_offset(const kafka::BatchHeader& header, std::size_t at) const {
    if (at > good_end_) return at >= recorded_end_ && header.base_offset >= next_;
    return header.base_offset == next_ || (has_gaps_ && header.base_offset > next_);
  }

  /// The CRC does not cover the leader epoch either. If the checksums are lost, an older release
  /// may have truncated the newest epochs from the epoch checkpoint: then the next batch has to
  /// agree.
  [[nodiscard]] bool has_fitting_epoch(const kafka::BatchHeader& header, std::size_t at,
                                       ByteView behind) const {
    const LeaderEpoch known = epochs_.epoch_at(header.base_offset);
    if (known != kNoLeaderEpoch && (known != epochs_.latest() || at < recorded_end_))
      return header.leader_epoch == known;
    const LeaderEpoch least = std::max(known, last_epoch_);
    const auto next = intact_header(behind);
    return header.leader_epoch >= least &&
           (!next || next->leader_epoch >= header.leader_epoch || next->leader_epoch < least);
  }

  /// Trusts the batch header only if it matches its recorded checksum.
  [[nodiscard]] bool is_one_data_batch(std::size_t from, std::size_t to) const {
    const auto sum = find_sum(recorded_, static_cast<std::uint32_t>(from));
    if (!sum || to - from < kafka::kBatchHeaderBytes ||
        sum->crc != sum_of(id_, bytes_.subspan(from)))
      return false;
    const kafka::BatchHeader header = kafka::read_batch_header(bytes_.subspan(from));
    return !header.is_control() && header.total_bytes() == to - from;
  }

  [[nodiscard]] LostRange lost(std::size_t from, std::size_t to, Offset first, Offset end) const {
    LostRange range{from,
                    to - from,
                    first,
                    end,
                    std::max(last_epoch_, epochs_.epoch_at(first)),
                    first < end && !in_transaction_.empty() && !is_one_data_batch(from, to)};
    std::ranges::copy_if(epochs_.entries(), std::back_inserter(range.later_epochs),
                         [&](const EpochEntry& each) {
                           return each.epoch > range.epoch && each.start_offset < end;
                         });
    return range;
  }

  TopicPartitionId id_;
  LeaderEpochCache epochs_;
  bool has_gaps_;  // the log was compacted
  LeaderEpoch last_epoch_{0};
  std::set<ProducerId> in_transaction_;
  // Of the segment:
  ByteView bytes_;
  std::span<const SumEntry> recorded_;
  Offset next_;
  std::size_t good_end_ = 0;
  std::size_t recorded_end_ = 0;  // no checksum is recorded from this position on
};

Result<Surveyor> surveyor_of(FileSystem& files, const FoundPartition& partition) {
  ASSIGN_OR_RETURN(const auto text,
                   read_whole_file(files, partition.path + "/leader-epoch-checkpoint"));
  auto entries =
      parse_epoch_checkpoint(text ? as_text(*text) : "").value_or(std::vector<EpochEntry>());
  ASSIGN_OR_RETURN(const bool has_gaps, files.exists(partition.path + "/" + kCompactionFile));
  return Surveyor(partition.id, LeaderEpochCache::from(std::move(entries)), has_gaps);
}

SegmentBytes placeholder_for(const LostRange& lost) {
  kafka::BatchHeader header;
  header.base_offset = lost.first;
  header.leader_epoch = lost.epoch;
  header.last_offset_delta =
      static_cast<std::int32_t>(std::min<std::int64_t>(lost.end - lost.first - 1, INT32_MAX));
  header.producer_id = kNoProducerId;
  header.producer_epoch = ProducerEpoch(-1);
  header.base_sequence = kNoSequence;
  return empty_batch(header);
}

/// Each leader epoch keeps its offsets. Otherwise the log could contradict its uploaded records.
SegmentBytes placeholders_for(const LostRange& lost) {
  SegmentBytes bytes;
  LostRange part = lost;
  for (const EpochEntry& next : lost.later_epochs) {
    part.end = next.start_offset;
    std::ranges::copy(placeholder_for(part), std::back_inserter(bytes));
    part.first = next.start_offset;
    part.epoch = next.epoch;
  }
  part.end = lost.end;
  std::ranges::copy(placeholder_for(part), std::back_inserter(bytes));
  return bytes;
}

/// Writes consecutive whole batches, and collects their checksums.
class SalvagedSegment {
 public:
  SalvagedSegment(const TopicPartitionId& id, File& file) : id_(id), file_(file) {}

  Status add(ByteView batches) {
    const std::array<ByteView, 1> pieces{batches};
    RETURN_IF_ERROR(file_.write_at(size_, pieces));
    while (!batches.empty()) {
      const std::size_t bytes = kafka::read_batch_header(batches).total_bytes();
      sums_.push_back({static_cast<std::uint32_t>(size_), sum_of(id_, batches)});
      size_ += bytes;
      batches = batches.subspan(bytes);
    }
    return {};
  }
  [[nodiscard]] const std::vector<SumEntry>& sums() const { return sums_; }

 private:
  TopicPartitionId id_;
  File& file_;
  std::uint64_t size_ = 0;
  std::vector<SumEntry> sums_;
};

/// Whether the batches are still where and what the survey found.
bool is_as_surveyed(const TopicPartitionId& id, ByteView bytes, const SegmentSurvey& survey) {
  const LostRange& last = survey.lost.back();
  return last.position + last.bytes <= bytes.size() &&
         std::ranges::all_of(survey.sums, [&](const SumEntry& sum) {
           if (sum.position + kafka::kBatchHeaderBytes > bytes.size()) return false;
           const ByteView batch = bytes.subspan(sum.position);
           const auto header = kafka::parse_batch_header(batch);
           return header && sum_of(id, batch) == sum.crc && kafka::batch_crc_holds(*header, batch);
         });
}

/// Saves the compaction marks, which only the journal may have. An unreadable file is left to
/// recovery.
Status save_marks(FileSystem& files, const FoundPartition& partition) {
  if (partition.compaction == CompactionMarks()) return {};
  const std::string path = partition.path + "/" + kCompactionFile;
  ASSIGN_OR_RETURN(const auto text, read_whole_file(files, path));
  auto state = text ? parse_compaction_state(as_text(*text)) : CompactionState();
  if (!state) return {};
  state->marks.raise(partition.compaction);
  return replace_whole_file(files, path, as_bytes(format_compaction_state(*state)));
}

/// At the next start, recovery reads a segment without indexes in full and rebuilds them.
Status remove_indexes(FileSystem& files, const SegmentFiles& segment) {
  RETURN_IF_ERROR(remove_if_there(files, segment.path(".index")));
  return remove_if_there(files, segment.path(".timeindex"));
}

}  // namespace

Result<std::vector<SegmentSurvey>> survey_log(FileSystem& files, const FoundPartition& partition) {
  ASSIGN_OR_RETURN(auto surveyor, surveyor_of(files, partition));
  ASSIGN_OR_RETURN(const auto names, files.list(partition.path));
  std::vector<Offset> bases;
  for (const std::string& name : names) {
    if (const auto base = offset_in(name, ".log")) bases.push_back(*base);
  }
  const Offset start = partition.log_start.value_or(Offset(0));
  if (start < partition.recorded_end.value_or(start) && (bases.empty() || start < bases.front()))
    bases.insert(bases.begin(), start);  // the first segment is lost
  std::vector<SegmentSurvey> surveys;
  for (std::size_t i = 0; i < bases.size(); ++i) {
    SegmentSurvey survey;
    survey.files = {partition.path, bases[i], nullptr};
    survey.end = i + 1 < bases.size() ? bases[i + 1] : partition.recorded_end.value_or(bases[i]);
    ASSIGN_OR_RETURN(const auto bytes, read_what_is_left(files, survey.files.path(".log")));
    ASSIGN_OR_RETURN(const auto sums, read_what_is_left(files, survey.files.path(".sum")));
    surveyor.walk(bytes, decode_sums(sums), survey);
    if (survey.unproven > 0 || !survey.lost.empty()) surveys.push_back(std::move(survey));
  }
  return surveys;
}

Status empty_journal(FileSystem& files, LogDirectory& directory) {
  CHECK(directory.was_clean());
  std::vector<OpenLog> logs;
  for (const FoundPartition& each : directory.found()) {
    RETURN_IF_ERROR(save_marks(files, each));
    logs.push_back({each.id, each.topic, each.path, each.recorded_end.value_or(Offset(0)),
                    each.log_start.value_or(Offset(0)), each.high_watermark.value_or(Offset(0))});
  }
  RETURN_IF_ERROR(directory.create_journal(kJournalBytesMin, logs));
  return directory.mark_clean();
}

Status rebuild_checksums(FileSystem& files, const SegmentSurvey& survey) {
  RETURN_IF_ERROR(remove_indexes(files, survey.files));
  return replace_whole_file(files, survey.files.path(".sum"), encode_sums(survey.sums));
}

Status drop_lost_ranges(FileSystem& files, const TopicPartitionId& id,
                        const SegmentSurvey& survey) {
  CHECK(survey.unproven == 0 && !survey.lost.empty());
  const std::string path = survey.files.path(".log");
  ASSIGN_OR_RETURN(const auto bytes, read_what_is_left(files, path));
  const ByteView old(bytes);
  if (!is_as_surveyed(id, old, survey))
    return fail(ErrorCode::kIo, path + " read differently the second time; run the command again");
  ASSIGN_OR_RETURN(const auto file, files.open(path + ".tmp", OpenMode::kCreateReadWrite));
  RETURN_IF_ERROR(file->truncate(0));
  SalvagedSegment salvaged(id, *file);
  std::size_t at = 0;
  for (const LostRange& lost : survey.lost) {
    RETURN_IF_ERROR(salvaged.add(old.subspan(at, lost.position - at)));
    if (lost.first < lost.end) RETURN_IF_ERROR(salvaged.add(placeholders_for(lost)));
    at = lost.position + lost.bytes;
  }
  RETURN_IF_ERROR(salvaged.add(old.subspan(at)));
  RETURN_IF_ERROR(file->sync());
  RETURN_IF_ERROR(remove_indexes(files, survey.files));
  RETURN_IF_ERROR(files.sync_directory(survey.files.directory));
  RETURN_IF_ERROR(files.rename(path + ".tmp", path));
  return replace_whole_file(files, survey.files.path(".sum"), encode_sums(salvaged.sums()));
}

}  // namespace millrace::storage
