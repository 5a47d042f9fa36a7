#include "storage/recovery.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/checkpoint_file.h"
#include "storage/compaction/segment_rewrite.h"
#include "storage/segment/segment_name.h"
#include "storage/segment_recovery.h"
#include "storage/whole_file.h"
#include "storage/writer/deleted_files.h"

namespace millrace::storage {

namespace {

/// Everything below was promised to be there.
Offset acked_end_of(const RecoveryInput& input) {
  return std::max(input.recorded_end.value_or(Offset(0)), input.recovery_point.value_or(Offset(0)));
}

/// One directory being recovered.
class Recovery {
 public:
  Recovery(FileSystem& files, const RecoveryInput& input)
      : files_(files),
        input_(input),
        acked_end_(acked_end_of(input)),
        log_start_(input.log_start.value_or(Offset(0))),
        segment_(files, input, acked_end_) {
    state_.id = input.id;
    state_.directory = input.directory;
  }

  Result<LogState> run() {
    RETURN_IF_ERROR(list());
    RETURN_IF_ERROR(finish_deletions());
    RETURN_IF_ERROR(open_segments());
    RETURN_IF_ERROR(load_epochs());
    RETURN_IF_ERROR(load_compaction());
    load_scrub_progress();
    RETURN_IF_ERROR(read_segments());
    date_by_files();
    RETURN_IF_ERROR(ensure_active());
    check_ends();
    const Offset end = state_.segments.back().end_offset;
    const Offset first = state_.segments.front().files->base_offset;
    // What is missing in front is damage, not deleted: a log that began behind it would have the
    // other replicas delete it too.
    const bool lacks_first = state_.corruption && state_.corruption->first_offset < first;
    state_.log_start = lacks_first ? log_start_ : std::min(std::max(first, log_start_), end);
    state_.high_watermark =
        std::clamp(input_.high_watermark.value_or(state_.log_start), state_.log_start, end);
    state_.epochs.truncate_from_start(state_.log_start);
    state_.epochs.truncate_from_end(end);
    RETURN_IF_ERROR(store_epochs());
    RETURN_IF_ERROR(store_compaction());
    RETURN_IF_ERROR(drop_snapshots_above(end));
    RETURN_IF_ERROR(rebuild_producers(end));
    RETURN_IF_ERROR(shrink_active_index());
    if (!is_checkpointed_ || has_removed_files_)
      RETURN_IF_ERROR(files_.sync_directory(input_.directory));
    return std::move(state_);
  }

 private:
  [[nodiscard]] std::string in_directory(std::string_view name) const {
    return fmt::format("{}/{}", input_.directory, name);
  }
  SegmentFiles files_of(Offset base) const { return {input_.directory, base, nullptr}; }

  Status remove_file(const std::string& path) {
    has_removed_files_ = true;
    return files_.remove_file(path);
  }

  /// Whether `name` is the temporary file of a segment or snapshot. Its offset may never recur, so
  /// no later write would replace it.
  static bool is_unfinished_file(std::string_view name) {
    return name.ends_with(".tmp") && offset_in(name, name.substr(name.find('.')));
  }

  Status list() {
    ASSIGN_OR_RETURN(const auto names, files_.list(input_.directory));
    for (const std::string& name : names) {
      // A compaction that the journal knows of has given its files their names before.
      if (name.ends_with(kDeletedSuffix) || name.find(kCompactedMark) != std::string::npos ||
          is_unfinished_file(name)) {
        RETURN_IF_ERROR(remove_file(in_directory(name)));
      } else if (const auto base = offset_in(name, ".log")) {
        bases_.push_back(*base);
      } else if (const auto at = offset_in(name, ".snapshot")) {
        state_.snapshots.push_back(*at);
      } else if (const auto marker = offset_in(name, kAbortedFileSuffix)) {
        aborted_files_.push_back(*marker);
      }
    }
    std::sort(bases_.begin(), bases_.end());
    std::sort(state_.snapshots.begin(), state_.snapshots.end());
    return {};
  }

  /// Segments that lie below the log start as a whole were about to go; some of their files may be
  /// gone already.
  Status finish_deletions() {
    while (bases_.size() > 1 && bases_[1] <= log_start_) {
      RETURN_IF_ERROR(remove_segment(files_, files_of(bases_.front())));
      bases_.erase(bases_.begin());
    }
    return {};
  }

  Status open_segments() {
    for (const Offset base : bases_) {
      LogSegment segment;
      segment.files = std::make_shared<SegmentFiles>(files_of(base));
      ASSIGN_OR_RETURN(segment.files->log,
                       files_.open(segment.files->path(".log"), OpenMode::kReadWrite));
      ASSIGN_OR_RETURN(segment.bytes, segment.files->log->size());
      segment.end_offset = base;
      state_.segments.push_back(std::move(segment));
    }
    return {};
  }

  Status load_epochs() {
    ASSIGN_OR_RETURN(const auto bytes,
                     read_whole_file(files_, in_directory("leader-epoch-checkpoint")));
    if (!bytes) return {};
    // A file that does not parse is rebuilt as far as the batches that are read tell.
    if (auto entries = parse_epoch_checkpoint(as_text(*bytes)))
      state_.epochs = LeaderEpochCache::from(std::move(*entries));
    stored_epochs_ = state_.epochs.entries();
    return {};
  }

  Status load_compaction() {
    ASSIGN_OR_RETURN(const auto bytes, read_whole_file(files_, in_directory(kCompactionFile)));
    // With one that does not parse, all that is there counts as never compacted, and deletions as
    // gone: a replica that lacks records is then copied anew.
    const auto state = bytes ? parse_compaction_state(as_text(*bytes)) : CompactionState();
    is_compaction_lost_ = !state;
    state_.compaction = state.value_or(CompactionState());
    return {};
  }

  void load_scrub_progress() {
    const auto bytes = read_whole_file(files_, in_directory(kScrubFile));
    if (bytes && *bytes) state_.scrub = parse_scrub_progress(as_text(**bytes));
  }

  /// The journal that knows more is emptied after this.
  Status store_compaction() {
    const CompactionState before = state_.compaction;
    state_.compaction.marks.raise(input_.compaction);
    // The last segment was never compacted.
    const Offset base = state_.segments.back().files->base_offset;
    if (is_compaction_lost_) state_.compaction.marks.raise({base, base});
    if (state_.compaction == before) return {};
    return replace_whole_file(files_, in_directory(kCompactionFile),
                              as_bytes(format_compaction_state(state_.compaction)));
  }

  /// The segment that holds the recovery point.
  [[nodiscard]] std::size_t first_to_read() const {
    std::size_t first = 0;
    if (!input_.recovery_point) return first;
    while (first + 1 < state_.segments.size() && base_of(first + 1) <= *input_.recovery_point)
      ++first;
    return first;
  }
  [[nodiscard]] Offset base_of(std::size_t number) const {
    return state_.segments[number].files->base_offset;
  }

  Status read_segments() {
    const std::size_t first = first_to_read();
    for (std::size_t i = 0; i < state_.segments.size(); ++i) {
      LogSegment& segment = state_.segments[i];
      if (i < first) {
        ASSIGN_OR_RETURN(const bool trusted, segment_.trust(segment, base_of(i + 1)));
        if (trusted) continue;
      }
      const bool last = i + 1 == state_.segments.size();
      is_checkpointed_ =
          last && input_.is_checkpointed && segment_.try_open_checkpointed(segment, state_.epochs);
      if (is_checkpointed_) return {};
      const Offset from = i == first ? input_.recovery_point.value_or(Offset(0)) : Offset(0);
      ASSIGN_OR_RETURN(ScanEnd end, segment_.read(segment, from, state_.epochs));
      if (!end.fault) judge_neighbour(i, end);
      if (end.fault) return end_at(i, end);
      RETURN_IF_ERROR(segment_.make_durable(segment));
      if (last) return segment_.drop_stale_index(segment, end);
      RETURN_IF_ERROR(segment_.save_index(segment));
      segment.saved = true;
      segment.index.reset();
    }
    return {};
  }

  /// Records without a timestamp are as old as their file. Local retention judges all by that.
  void date_by_files() {
    for (LogSegment& segment : state_.segments) {
      if (segment.bytes == 0 ||
          (segment.max_timestamp != kNoTimestamp && !input_.config.tier.is_enabled))
        continue;
      segment.last_append =
          std::min(segment.files->log->modified_at().value_or(input_.now), input_.now);
    }
  }

  /// A segment that is good in itself may still not reach its successor, or overlap it.
  void judge_neighbour(std::size_t number, ScanEnd& end) const {
    if (number + 1 == state_.segments.size()) return;
    if (end.next_offset < base_of(number + 1))
      end.fault = "records before the next segment are missing";
    if (end.next_offset > base_of(number + 1)) end.fault = "the next segment overlaps this one";
  }

  /// Segment `number` is good up to `end`: damage when the rest was acked, a torn end otherwise.
  Status end_at(std::size_t number, const ScanEnd& end) {
    LogSegment& segment = state_.segments[number];
    if (end.next_offset < acked_end_) {
      note_damage(segment, end.position, end.next_offset, *end.fault);
      for (std::size_t i = number + 1; i < state_.segments.size(); ++i)
        state_.corruption->behind.push_back(state_.segments[i].files);
      segment.bytes = end.position;
      state_.segments.resize(number + 1);
      // A segment with all its files would be believed by its last batch the next time.
      return remove_if_there(files_, segment.files->path(".index"));
    }
    if (end.unreadable) {
      return fail(ErrorCode::kIo, fmt::format("{} at byte {}: {}", segment.files->path(".log"),
                                              end.position, *end.fault));
    }
    // From the last on, so that an interrupted cut leaves a log that ends early, not one with a
    // hole.
    while (state_.segments.size() > number + 1) {
      RETURN_IF_ERROR(remove_segment(files_, *state_.segments.back().files));
      state_.segments.pop_back();
    }
    RETURN_IF_ERROR(segment_.cut(segment, end));
    return segment_.make_durable(segment);
  }

  void note_damage(const LogSegment& segment, std::uint64_t position, Offset first,
                   std::string what) {
    state_.corruption =
        LogCorruption{segment.files->path(".log"), position,  first, std::move(what),
                      segment.files->base_offset,  acked_end_};
  }

  /// There is always a segment to append to, and it reaches up to the log start.
  Status ensure_active() {
    if (state_.corruption) return {};
    if (!state_.segments.empty() && state_.segments.back().end_offset >= log_start_) return {};
    // Nothing of what is there is above the log start.
    while (!state_.segments.empty()) {
      RETURN_IF_ERROR(remove_segment(files_, *state_.segments.back().files));
      state_.segments.pop_back();
    }
    LogSegment segment;
    segment.files = std::make_shared<SegmentFiles>(files_of(log_start_));
    ASSIGN_OR_RETURN(segment.files->log,
                     files_.open(segment.files->path(".log"), OpenMode::kCreateReadWrite));
    RETURN_IF_ERROR(files_.sync_directory(input_.directory));
    segment.end_offset = log_start_;
    segment.index = std::make_shared<SegmentIndex>();
    state_.epochs.truncate_from_end(log_start_);
    state_.segments.push_back(std::move(segment));
    return {};
  }

  /// What was promised and is not there is damage too, however clean the files look.
  void check_ends() {
    const LogSegment& first = state_.segments.front();
    const LogSegment& last = state_.segments.back();
    if (first.files->base_offset > log_start_ && log_start_ < acked_end_) {
      // Before any other damage.
      auto behind = state_.corruption ? std::move(state_.corruption->behind)
                                      : decltype(LogCorruption::behind)();
      note_damage(first, 0, log_start_,
                  fmt::format("records from offset {} to {} were acknowledged and are missing",
                              log_start_.value(), first.files->base_offset.value() - 1));
      state_.corruption->behind = std::move(behind);
    } else if (!state_.corruption && last.end_offset < acked_end_) {
      note_damage(last, last.bytes, last.end_offset,
                  fmt::format("records up to offset {} were acknowledged and are missing",
                              acked_end_.value() - 1));
    }
  }

  /// The recovery point may move past the batches that the epochs were rebuilt from.
  Status store_epochs() {
    LeaderEpochCache epochs = state_.epochs;
    // The records behind damage may be salvaged.
    for (const EpochEntry& entry : stored_epochs_) {
      if (state_.corruption && entry.start_offset >= state_.corruption->first_offset &&
          entry.epoch > epochs.latest())
        epochs.assign(entry.epoch, entry.start_offset);
    }
    // Entries below the log start do no harm.
    LeaderEpochCache stored = LeaderEpochCache::from(stored_epochs_);
    stored.truncate_from_start(state_.log_start);
    if (is_checkpointed_ && stored.entries() == epochs.entries()) return {};
    const std::string text = format_epoch_checkpoint(epochs.entries());
    const std::string path = in_directory("leader-epoch-checkpoint");
    ASSIGN_OR_RETURN(const auto before, read_whole_file(files_, path));
    if (before ? as_text(*before) == text : epochs.entries().empty()) return {};
    return replace_whole_file(files_, path, as_bytes(text));
  }

  /// A snapshot may have reached the disk before the records it speaks of. Records that take their
  /// place must not meet it.
  Status drop_snapshots_above(Offset end) {
    auto& snapshots = state_.snapshots;
    while (!state_.corruption && !snapshots.empty() && snapshots.back() > end) {
      RETURN_IF_ERROR(remove_file(snapshot_path(input_.directory, snapshots.back())));
      snapshots.pop_back();
    }
    return {};
  }

  Status rebuild_producers(Offset end) {
    ProducerReplay replay{input_.directory,
                          state_.snapshots,
                          {},
                          state_.log_start,
                          end,
                          input_.config.producers_max,
                          input_.now,
                          state_.compaction.marks.purged_end,
                          state_.compaction.compacted_end(),
                          input_.id};
    for (const LogSegment& segment : state_.segments)
      replay.segments.push_back({segment.files, segment.bytes, segment.index});
    if (input_.config.tier.is_enabled && !input_.config.compacts && !state_.corruption)
      RETURN_IF_ERROR(rewrite_lost_snapshots(replay));
    ASSIGN_OR_RETURN(state_.producers, replay_producers(files_, replay));
    return remove_unused_aborted_files();
  }

  /// A crash loses the snapshots that no checkpoint has written. Local retention can make any
  /// segment the first one, and its snapshot then has the only trace of the earlier producers.
  Status rewrite_lost_snapshots(ProducerReplay replay) {
    for (const LogSegment& segment : state_.segments) {
      replay.end = segment.files->base_offset;
      if (replay.end <= state_.log_start ||
          std::ranges::binary_search(state_.snapshots, replay.end))
        continue;
      ASSIGN_OR_RETURN(const ProducerState producers, replay_producers(files_, replay));
      const Status written = replace_whole_file(files_, snapshot_path(input_.directory, replay.end),
                                                encode_producer_snapshot(producers, true, true));
      // A node with a full disk has to start, so that retention can free it.
      if (!written) return written.error().code == ErrorCode::kNoSpace ? Status() : written;
      state_.snapshots.insert(std::ranges::upper_bound(state_.snapshots, replay.end), replay.end);
      replay.snapshots = state_.snapshots;
    }
    return {};
  }

  Status shrink_active_index() {
    LogSegment& active = state_.segments.back();
    if (is_checkpointed_ || state_.corruption ||
        active.index->bytes() <= input_.active_index_bytes_max)
      return {};
    if (const Status saved = segment_.save_index(active); !saved)
      return saved.error().code == ErrorCode::kNoSpace ? Status() : saved;
    *active.index = active.index->tail(active.saved_bytes);
    return {};
  }

  /// Left by a truncation, or written before the snapshot that would have named them.
  Status remove_unused_aborted_files() {
    const auto& used = state_.producers.aborted().files();
    for (const Offset at : aborted_files_) {
      if (std::ranges::binary_search(used, at, {}, &AbortedFile::first_marker)) continue;
      RETURN_IF_ERROR(remove_file(AbortedFile{at, at}.path(input_.directory)));
    }
    return {};
  }

  FileSystem& files_;
  const RecoveryInput& input_;
  const Offset acked_end_;
  const Offset log_start_;
  SegmentRecovery segment_;
  std::vector<Offset> bases_;
  std::vector<Offset> aborted_files_;
  std::vector<EpochEntry> stored_epochs_;
  bool is_compaction_lost_ = false;
  bool is_checkpointed_ = false;  // as the input says, and the active segment confirms
  bool has_removed_files_ = false;
  LogState state_;
};

}  // namespace

Result<LogState> recover_log(FileSystem& files, const RecoveryInput& input) {
  return Recovery(files, input).run();
}

}  // namespace millrace::storage
