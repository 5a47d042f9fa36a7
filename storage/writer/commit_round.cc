#include <algorithm>
#include <span>

#include "storage/segment/sum.h"
#include "storage/writer/directory_writer.h"
#include "storage/writer/urgent_snapshots.h"

/// The commit rounds that a DirectoryWriter hands out to other threads.
namespace millrace::storage {
namespace {

/// A round with more logs allocates its memory as it goes.
constexpr std::size_t kExpectedLogsMax = 512;

}  // namespace

struct DirectoryWriter::RoundLog {
  LogRef ref;
  Offset end;
  Offset log_start;
  std::optional<TruncateOp> truncation;
  std::vector<DeleteSegmentsOp> deletions;
  std::vector<ReplaceSegmentsOp> replacements;
  std::optional<PendingRestart> restart;
};

/// How much slow work a round has taken on.
struct DirectoryWriter::Admission {
  std::size_t shrinking_logs = 0;
  std::size_t urgent_snapshots = 0;
  /// A checkpoint waits for the running batch of file changes, so no further one may gather.
  bool is_checkpoint_waiting = false;
};

class DirectoryWriter::Round final : public CommitRound {
 public:
  Round(FileSystem& files, const std::string& directory, Journal& journal)
      : files_(files), directory_(directory), journal_(journal) {}

  void run(const RunAll& run_all) override {
    Steps steps;
    for (const auto& file : sync_files) steps.add([file] { return file->sync(); });
    for (const auto& path : sync_directories)
      steps.add([this, path] { return files_.sync_directory(path); });
    status = steps.run(run_all);
    if (status) status = snapshots.write(files_, directory_, run_all);
    if (status) status = journal_.append(record);
  }
  [[nodiscard]] bool lacks_space() const override {
    return !status && status.error().code == ErrorCode::kNoSpace;
  }

  std::vector<RoundLog> logs;
  std::vector<std::shared_ptr<File>> sync_files;
  std::vector<std::string> sync_directories;
  UrgentSnapshots snapshots;
  bool began_during_checkpoint = false;
  std::size_t removals = 0;  // the first of unrecorded_removals_
  JournalRecord record;
  Status status;

 private:
  FileSystem& files_;
  const std::string& directory_;
  Journal& journal_;
};

std::unique_ptr<CommitRound> DirectoryWriter::start_round() {
  if (is_round_running_ || fenced_ || (waiting_.empty() && unrecorded_removals_.empty()))
    return nullptr;
  // Enough for the smallest journal to take a round into each half.
  const std::uint64_t budget = std::min(kJournalRoundBytesMax, journal_.record_bytes_max() / 2);
  auto round = std::make_unique<Round>(files_, directory_, journal_);
  std::swap(round->record, spare_record_);
  round->began_during_checkpoint = is_checkpoint_running_;
  take_removals(*round, kRemovedLogsPerRoundMax);
  std::uint64_t journal_bytes_used = round->removals > 0 ? journal_bytes(round->record) : 0;
  std::size_t scarce_syncs = 0;
  Admission admission{.shrinking_logs = file_changes_.log_count(),
                      .is_checkpoint_waiting = !changing_.empty() && wants_checkpoint()};
  absl::InlinedVector<WriterLog*, 64> taken;
  round->logs.reserve(std::min(waiting_.size(), kExpectedLogsMax));
  for (const TopicPartitionId& id : waiting_) {
    WriterLog& log = logs_.at(id);
    if (!admits(log, admission)) continue;
    const bool fits_journal = !log.flushing && log.pending_bytes <= kJournalBytesPerFileMax &&
                              journal_bytes_used + log.pending_bytes <= budget;
    const bool saves_bandwidth = fits_journal && is_bandwidth_scarce_ &&
                                 log.pending_bytes >= kScarceFileSyncBytesMin &&
                                 scarce_syncs < kScarceFileSyncsMax;
    if (saves_bandwidth) ++scarce_syncs;
    const bool through_journal = fits_journal && !saves_bandwidth;
    // What else a log puts into the record: its sums; a round too large for the journal leaves the
    // rest.
    std::uint64_t sums_bytes = 0;
    for (const auto& sums : log.pending.sums)
      sums_bytes += 64 + sums.entries.size() * kSumEntryBytes;
    const std::uint64_t cost = sums_bytes + 512 + (through_journal ? log.pending_bytes : 0);
    if (!taken.empty() && journal_bytes_used + cost > budget) break;
    journal_bytes_used += cost;
    taken.push_back(&log);
    JournalRecord& into = round->record;
    const auto move_into = [](auto& to, auto& from) {
      if (from.empty()) return;
      to.insert(to.end(), std::make_move_iterator(from.begin()),
                std::make_move_iterator(from.end()));
      from.clear();
    };
    move_into(into.cuts, log.pending.cuts);
    move_into(into.starts, log.pending.starts);
    move_into(into.sums, log.pending.sums);
    move_into(into.restarts, log.pending.restarts);
    move_into(into.compactions, log.pending.compactions);
    // What was written in memory durability is not synced by a round that nobody asked for it.
    const Offset written = log.restart ? log.restart->record.offset : log.written_end;
    const Offset end = log.flushing || !log.has_memory_writes ? written : log.durable_end;
    into.ends.push_back({id, end});
    if (through_journal) move_into(into.extents, log.pending.extents);
    if (log.flushing) take_everything(id, log, *round);
    take_urgent_snapshot(log, *round);
    if (!through_journal) {
      for (const Offset base : log.dirty) {
        if (const auto found = log.segments.find(base); found != log.segments.end()) {
          round->sync_files.push_back(found->second.files->log);
        }
      }
      if (std::exchange(log.new_files, false)) round->sync_directories.push_back(log.directory);
    }
    round->logs.push_back({log.ref, end, log.log_start, std::exchange(log.truncation, std::nullopt),
                           std::exchange(log.deletions, {}), std::exchange(log.replacements, {}),
                           std::exchange(log.restart, std::nullopt)});
  }
  if (taken.empty() && round->removals == 0) return nullptr;
  if (!journal_.has_room(journal_bytes(round->record))) {
    give_back(*round);
    journal_full_ = true;
    return start_round_of_removals();
  }
  for (std::size_t i = 0; i < taken.size(); ++i) {
    WriterLog& log = *taken[i];
    log.pending.clear(1);
    log.pending_bytes = 0;
    if (std::exchange(log.flushing, false)) log.has_memory_writes = false;
    log.dirty.clear();
    log.urgent_snapshot.clear();
    waiting_.erase(round->record.ends[i].id);
  }
  return begin(std::move(round));
}

/// On a full disk no checkpoint frees the journal until a removal has freed space.
std::unique_ptr<CommitRound> DirectoryWriter::start_round_of_removals() {
  for (auto count = std::min(unrecorded_removals_.size(), kRemovedLogsPerRoundMax); count > 0;
       count /= 2) {
    auto round = std::make_unique<Round>(files_, directory_, journal_);
    take_removals(*round, count);
    if (journal_.has_room(journal_bytes(round->record))) return begin(std::move(round));
  }
  return nullptr;
}

std::unique_ptr<CommitRound> DirectoryWriter::begin(std::unique_ptr<Round> round) {
  if (!round->record.extents.empty()) ++counters_.journal_rounds;
  counters_.round_syncs +=
      round->sync_files.size() + round->sync_directories.size() + 2 * round->snapshots.size() + 1;
  counters_.journal_bytes += journal_bytes(round->record);
  is_round_running_ = true;
  return round;
}

/// Whether the log takes part in this round, or waits for a later one.
bool DirectoryWriter::admits(const WriterLog& log, Admission& admission) const {
  // What a checkpoint took along is not saved before it is done: a flush has to wait for it.
  if (log.flushing && is_checkpoint_running_) return false;
  if (log.is_shrinking())
    return !admission.is_checkpoint_waiting && ++admission.shrinking_logs <= kShrinkingLogsMax;
  if (!log.replacements.empty()) return !admission.is_checkpoint_waiting;
  if (log.urgent_snapshot.empty() || log.pending_bytes > 0 || log.flushing) return true;
  return ++admission.urgent_snapshots <= kUrgentSnapshotsPerRoundMax;
}

void DirectoryWriter::take_removals(Round& round, std::size_t count_max) const {
  round.removals = std::min(unrecorded_removals_.size(), count_max);
  for (std::size_t i = 0; i < round.removals; ++i) {
    round.record.restarts.push_back(
        {.id = unrecorded_removals_[i], .offset = Offset(0), .number = kReplicaRemoved});
  }
}

/// A snapshot that is not among the deferred files is durable already.
void DirectoryWriter::take_urgent_snapshot(const WriterLog& log, Round& round) const {
  if (log.urgent_snapshot.empty()) return;
  if (const auto found = deferred_.find(log.urgent_snapshot); found != deferred_.end())
    round.snapshots.add(found->first, found->second.content);
}

/// The record of a flush names an end: it brings the sums of everything below, and the round syncs
/// it. What a truncation in the same round cuts is not part of it: its sums would be taken for
/// those of the batches that come in its place.
void DirectoryWriter::take_everything(const TopicPartitionId& id, WriterLog& log, Round& round) {
  const auto is_cut = [&](Offset base, const SumEntry& entry) {
    if (!log.truncation) return false;
    const Offset cut_base = log.truncation->segment->base_offset;
    return base > cut_base || (base == cut_base && entry.position >= log.truncation->size);
  };
  for (auto& [base, state] : log.segments) {
    if (state.unsynced && state.files->log) round.sync_files.push_back(state.files->log);
    std::vector<SumEntry> sums = state.unsaved_sums;
    std::erase_if(sums, [&](const SumEntry& entry) { return is_cut(base, entry); });
    if (!sums.empty()) round.record.sums.push_back({id, base, {sums.begin(), sums.end()}});
  }
}

void DirectoryWriter::give_back(Round& round) {
  // Everything goes back to the log it came from; the order within a log is kept.
  for (auto& restart : std::span(round.record.restarts).subspan(round.removals))
    logs_.at(restart.id).pending.restarts.push_back(restart);
  for (auto& compaction : round.record.compactions)
    logs_.at(compaction.id).pending.compactions.push_back(compaction);
  for (auto& cut : round.record.cuts) logs_.at(cut.id).pending.cuts.push_back(cut);
  for (auto& start : round.record.starts) logs_.at(start.id).pending.starts.push_back(start);
  for (auto& extent : round.record.extents)
    logs_.at(extent.id).pending.extents.push_back(std::move(extent));
  for (auto& sums : round.record.sums) logs_.at(sums.id).pending.sums.push_back(std::move(sums));
  for (auto& log : round.logs) {
    logs_.at(log.ref.id).deletions = std::move(log.deletions);
    logs_.at(log.ref.id).replacements = std::move(log.replacements);
    logs_.at(log.ref.id).truncation = std::move(log.truncation);
    logs_.at(log.ref.id).restart = std::move(log.restart);
    if (!round.sync_directories.empty()) logs_.at(log.ref.id).new_files = true;
  }
}

void DirectoryWriter::finish_round(std::unique_ptr<CommitRound> done) {
  auto& round = static_cast<Round&>(*done);
  is_round_running_ = false;
  ++counters_.rounds;
  if (!check(round.status)) return;
  for (std::size_t i = 0; i < round.removals; ++i, unrecorded_removals_.pop_front()) {
    recorded_removals_.push_back(unrecorded_removals_.front());
    offset_checkpoints_.on_removal_recorded(unrecorded_removals_.front());
  }
  must_refill_reserve_ = must_refill_reserve_ || round.snapshots.has_borrowed_space();
  // A checkpoint may still write an older snapshot of the same name over the round's.
  if (!round.began_during_checkpoint) round.snapshots.erase_written(deferred_);
  events_.reserve(events_.size() + round.logs.size());
  for (RoundLog& each : round.logs) {
    WriterLog* const found = logs_.find(each.ref.id);
    if (found == nullptr) continue;
    WriterLog& log = *found;
    if (each.restart) {
      file_changes_.add(std::move(*each.restart));
      continue;
    }
    // A cut that came while the round was out took back part of what it made durable.
    log.durable_end = std::max(log.durable_end, std::min(each.end, log.written_end));
    for (auto& deletion : each.deletions) file_changes_.add(std::move(deletion));
    for (auto& replacement : each.replacements) file_changes_.add(std::move(replacement));
    if (each.truncation) file_changes_.add(std::move(*each.truncation));
    events_.push_back(LogDurable{each.ref, std::min(each.end, log.written_end), each.log_start});
  }
  round.record.clear(kExpectedLogsMax);
  spare_record_ = std::move(round.record);
  file_changes_.allow_retry();
  delete_files();
}

}  // namespace millrace::storage
