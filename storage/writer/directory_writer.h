#pragma once

#include <absl/container/btree_set.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/checkpoint_file.h"
#include "storage/file_system.h"
#include "storage/steps.h"
#include "storage/write_op.h"
#include "storage/writer/checkpoint.h"
#include "storage/writer/deleted_files.h"
#include "storage/writer/journal.h"
#include "storage/writer/pending_file_changes.h"

namespace millrace::storage {

/// A round carries bytes in the journal up to this; more of them sync their files instead.
inline constexpr std::uint64_t kJournalRoundBytesMax = 16 << 20;
/// ... and only where files are many and their parts small: beyond this average a file is synced
/// itself.
inline constexpr std::uint64_t kJournalBytesPerFileMax = 128 << 10;
/// While bandwidth is scarce, a round also syncs this many files with at least this many bytes
/// each, because the journal would write those bytes a second time. The count limits the operations
/// of a round, which a cloud volume rations too.
inline constexpr std::size_t kScarceFileSyncsMax = 16;
inline constexpr std::uint64_t kScarceFileSyncBytesMin = 16 << 10;
/// Write-back of a segment is started for pieces of this size. Small, and at another place for each
/// partition: partitions that grow side by side would otherwise start all of theirs at once, and a
/// sync of little waits behind that.
inline constexpr std::uint64_t kWriteBackBytes = 1 << 20;
/// A checkpoint is wanted after this many written bytes, however little of them is in the journal:
/// until then the index files of what was written wait, and recovery would read it all. A larger
/// journal raises it to its own size.
inline constexpr std::uint64_t kCheckpointEveryBytes = 256 << 20;

/// Removed logs that one round records. They fit into the smallest journal beside its appends.
inline constexpr std::size_t kRemovedLogsPerRoundMax = 1024;

/// A log as its directory's writer knows it from the start.
struct OpenLog {
  TopicPartitionId id;
  std::string topic;
  std::string directory;
  Offset durable_end;  // Log::acked_end()
  Offset log_start;
  Offset high_watermark = Offset(0);  // Log::checkpointed_high_watermark()
};

/// What makes one set of writes durable: syncs of files and one journal record. Made by the writer,
/// run() on any thread, handed back to the writer.
class CommitRound {
 public:
  virtual ~CommitRound() = default;
  /// Blocks. What happened is noted inside.
  virtual void run(const RunAll& run_all) = 0;
  /// The journal had no space for it, and nothing is recorded: run() may be called again. Handed
  /// back like this it fences the directory.
  [[nodiscard]] virtual bool lacks_space() const = 0;
};

struct WriterCounters {
  std::uint64_t rounds = 0;
  std::uint64_t journal_rounds = 0;  // of them, those whose bytes went to the journal
  std::uint64_t round_syncs = 0;     // the syncs of all rounds that have begun
  std::uint64_t bytes_written = 0;
  std::uint64_t journal_bytes = 0;
  std::uint64_t checkpoints = 0;
};

/// Carries out the write operations of all logs in one directory, in order, and makes them durable
/// in commit rounds. A core: it has no thread; owned by the writer thread, which calls everything
/// here.
///
/// Invariants:
///  1. LogDurable(end) is reported only after everything below `end` is synced, in the segment or
///     the journal, and a journal record that names `end` is synced too.
///  2. At most one round runs at a time, and beside it one checkpoint or one batch of file changes.
///     The thread of a running round has the journal: wants_checkpoint, start_checkpoint and
///     finish_checkpoint wait for finish_round.
///  3. A truncation or restart is in the journal before a file changes, and LogTruncated is
///     reported when all files have changed. The journal keeps it until then.
///  4. The file of high watermarks never names more than was committed: it comes down before what
///     lies below can be written again.
///  5. After a failure that is not lack of space nothing is written or reported as done any more.
///  6. No call here syncs: only rounds, checkpoints and batches do.
class DirectoryWriter {
 public:
  DirectoryWriter(FileSystem& files, std::string directory, Journal journal,
                  DeletedFiles::UnlinkLater unlink_later = nullptr);
  ~DirectoryWriter();
  DirectoryWriter(const DirectoryWriter&) = delete;  // the parts refer to each other
  DirectoryWriter& operator=(const DirectoryWriter&) = delete;

  void add_log(const OpenLog& log);
  /// Later operations of this log are dropped, and its files are no longer touched. A round records
  /// that what the journal has of it is not of a log that comes in its place: a replica that left
  /// may return. Requires: quiet().
  void remove_log(const TopicPartitionId& id);
  /// The removed logs whose directories may be deleted now, and which may be added again then.
  std::vector<TopicPartitionId> take_removed_logs();

  /// Writes to the page cache at once, unless a batch of file changes has the log.
  void submit(WriteOp op);

  /// Sets whether appends use much of the disk's bandwidth. See kScarceFileSyncsMax.
  void set_bandwidth_scarce(bool is_scarce) { is_bandwidth_scarce_ = is_scarce; }

  /// A round for everything submitted since the last, or nothing: none is needed, one is running,
  /// or the journal waits for a checkpoint (see wants_checkpoint). Truncations and restarts beyond
  /// kShrinkingLogsMax are left for later rounds.
  std::unique_ptr<CommitRound> start_round();
  void finish_round(std::unique_ptr<CommitRound> round);

  /// The truncations, restarts and replacements that rounds have recorded; they come before a
  /// checkpoint. Nothing if none is due, or the writer is not quiet().
  std::unique_ptr<FileChangeBatch> start_file_changes();
  void finish_file_changes(std::unique_ptr<FileChangeBatch> batch);

  /// True when journal space runs low, kCheckpointEveryBytes were written or somebody waits for a
  /// segment to be saved: begin a checkpoint now. A checkpoint blocks truncations and restarts, so
  /// it waits for a backlog of them unless the journal or a pending file change needs space.
  [[nodiscard]] bool wants_checkpoint() const;
  /// Whether anything waits for the running or the next checkpoint, or may soon wait for the
  /// journal space that it frees. Requires: no round is running.
  [[nodiscard]] bool is_checkpoint_urgent() const;
  /// Whether small files, such as the indexes of a full segment, wait for one.
  [[nodiscard]] bool has_deferred_files() const { return !deferred_.empty(); }
  /// At most how much of the segments a start would read, because their index files wait for the
  /// running or the next checkpoint.
  [[nodiscard]] std::uint64_t unindexed_bytes() const { return unindexed_bytes_; }
  /// Nothing when one or a batch of file changes is running, or the directory is fenced.
  std::unique_ptr<Checkpoint> start_checkpoint();
  void finish_checkpoint(std::unique_ptr<Checkpoint> checkpoint);

  /// What happened since the last call, in order.
  std::vector<WriterEvent> take_events() { return std::exchange(events_, {}); }

  /// No round, checkpoint or batch is running: nobody else has files of this directory in hand.
  [[nodiscard]] bool quiet() const {
    return !is_round_running_ && !is_checkpoint_running_ && changing_.empty();
  }
  /// The writer is quiet(), and no operation waits for a round or a batch.
  [[nodiscard]] bool idle() const;
  /// Whether the last checkpoint has saved everything, so that a start would not need the journal.
  [[nodiscard]] bool is_checkpointed() const {
    return has_released_journal_ && !has_later_operations_ && !fenced_;
  }
  /// Whether an operation still waits for a round.
  [[nodiscard]] bool has_unrecorded_operations() const {
    return !waiting_.empty() || !unrecorded_removals_.empty();
  }
  [[nodiscard]] const std::optional<Error>& fenced() const { return fenced_; }
  [[nodiscard]] const WriterCounters& counters() const { return counters_; }

 private:
  struct RoundLog;
  class Round;
  struct Admission;
  /// A log that the running batch of file changes owns.
  struct ChangingLog {
    bool wants_round = false;
    std::vector<WriteOp> later_ops = {};
  };

  void execute(WriterLog& log, CreateSegmentOp& op);
  void execute(WriterLog& log, AppendOp& op);
  void execute(WriterLog& log, SealSegmentOp& op);
  void execute(WriterLog& log, ReplaceFileOp& op);
  void execute(WriterLog& log, TruncateOp& op);
  void execute(WriterLog& log, DeleteSegmentsOp& op);
  void execute(WriterLog& log, FlushOp& op);
  void execute(WriterLog& log, RestartOp& op);
  static void execute(WriterLog& log, NoteHighWatermarkOp& op);
  void execute(WriterLog& log, ReplaceSegmentsOp& op);

  static void maybe_start_write_back(const TopicPartitionId& id, WriterSegment& segment);
  void write_failed(WriterLog& log, const AppendOp& op, const Error& error);
  void delete_files();
  [[nodiscard]] bool has_shrinking_backlog() const;
  [[nodiscard]] bool admits(const WriterLog& log, Admission& admission) const;
  void take_urgent_snapshot(const WriterLog& log, Round& round) const;
  void take_removals(Round& round, std::size_t count_max) const;
  std::unique_ptr<CommitRound> start_round_of_removals();
  std::unique_ptr<CommitRound> begin(std::unique_ptr<Round> round);
  void want_round(const TopicPartitionId& id, WriterLog& log, const LogRef& ref);
  void take_everything(const TopicPartitionId& id, WriterLog& log, Round& round);
  void give_back(Round& round);
  void complete_checkpoint(Checkpoint& checkpoint);
  void fence(const Error& error);
  bool check(const Status& status);

  FileSystem& files_;
  const std::string directory_;
  Journal journal_;
  WriterLogs logs_;
  absl::btree_set<TopicPartitionId> waiting_;         // logs that want a round
  std::map<TopicPartitionId, ChangingLog> changing_;  // these are not in logs_
  std::deque<TopicPartitionId> unrecorded_removals_;
  std::vector<TopicPartitionId> recorded_removals_;
  JournalRecord spare_record_;  // empty; the next round reuses its memory
  DeferredFiles deferred_;
  std::uint64_t unindexed_bytes_ = 0;
  std::uint64_t unindexed_bytes_in_checkpoint_ = 0;  // of those, when the last one began
  OffsetCheckpoints offset_checkpoints_;
  PendingFileChanges file_changes_;
  std::vector<WriterEvent> events_;
  std::optional<Error> fenced_;
  bool is_round_running_ = false;
  bool is_checkpoint_running_ = false;
  /// The running checkpoint frees the journal up to this Journal::filling(), if it is set.
  std::optional<std::uint64_t> releasable_filling_;
  bool journal_full_ = false;
  bool is_bandwidth_scarce_ = false;
  bool checkpoint_awaited_ = false;       // see SealSegmentOp
  std::uint64_t bytes_checkpointed_ = 0;  // of counters_.bytes_written, when the last one began
  bool may_borrow_space_ = false;         // for the next checkpoint
  bool must_refill_reserve_ = false;      // after a deletion has borrowed from it
  bool has_released_journal_ = false;     // of the last checkpoint
  bool has_later_operations_ = false;     // that it does not cover
  WriterCounters counters_;
};

}  // namespace millrace::storage
