#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/checkpoint_file.h"
#include "storage/file_system.h"
#include "storage/steps.h"
#include "storage/write_op.h"
#include "storage/writer/deleted_files.h"
#include "storage/writer/journal.h"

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
/// until then the index files of what was written wait, and recovery would read it all.
inline constexpr std::uint64_t kCheckpointEveryBytes = 256 << 20;

/// Segments and stale files that retention may remove between two rounds. The rest waits for the
/// next round, so that no producer waits for a large deletion.
inline constexpr std::size_t kDeletionsPerRoundMax = 32;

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

/// What makes journal space free again: writes sums and deferred files, syncs everything recorded
/// so far, moves the checkpoints. Made by the writer, run() on any thread beside rounds, handed
/// back.
class Checkpoint {
 public:
  virtual ~Checkpoint() = default;
  virtual void run(const RunAll& run_all) = 0;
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
///  the
///     journal, and a journal record that names `end` is synced too.
///  2. At most one round and one checkpoint are out at a time. While a round is out its thread has
///     the journal: wants_checkpoint, start_checkpoint and finish_checkpoint wait until it is back.
///  3. A truncation or restart is in the journal before a file changes, and LogTruncated is
///  reported
///     when all files have changed. The journal keeps it until then.
///  4. The file of high watermarks never names more than was committed: it comes down before what
///     lies below can be written again.
///  5. After a failure that is not lack of space nothing is written or reported as done any more.
class DirectoryWriter {
 public:
  DirectoryWriter(FileSystem& files, std::string directory, Journal journal,
                  DeletedFiles::UnlinkLater unlink_later = nullptr);
  ~DirectoryWriter();

  void add_log(const OpenLog& log);
  /// Later operations of this log are dropped. Its files are no longer touched once quiet(): rename
  /// or remove its directory only then, or a round or checkpoint that is out misses them, and the
  /// directory is fenced.
  void remove_log(const TopicPartitionId& id);
  /// Makes durable that what the journal has of a removed log is not of one that comes in its
  /// place: a replica that left may return. Blocks for a sync. False when the journal has no room:
  /// try again after the next checkpoint. Requires: quiet().
  bool note_removed(const TopicPartitionId& id);

  /// Writes to the page cache at once; syncs nothing but DeleteSegmentsOp::urgent_snapshot.
  void submit(WriteOp op);

  /// Sets whether appends use much of the disk's bandwidth. See kScarceFileSyncsMax.
  void set_bandwidth_scarce(bool is_scarce) { is_bandwidth_scarce_ = is_scarce; }

  /// A round for everything submitted since the last, or nothing: none is needed, one is out, or
  /// the journal waits for a checkpoint (see wants_checkpoint).
  std::unique_ptr<CommitRound> start_round();
  void finish_round(std::unique_ptr<CommitRound> round);

  /// True when journal space runs low, kCheckpointEveryBytes were written or somebody waits for a
  /// segment to be saved: begin a checkpoint now.
  [[nodiscard]] bool wants_checkpoint() const;
  /// Whether small files, such as the indexes of a full segment, wait for one.
  [[nodiscard]] bool has_deferred_files() const { return !deferred_.empty(); }
  /// Nothing when one is out or the directory is fenced.
  std::unique_ptr<Checkpoint> start_checkpoint();
  void finish_checkpoint(std::unique_ptr<Checkpoint> checkpoint);

  /// What happened since the last call, in order.
  std::vector<WriterEvent> take_events() { return std::exchange(events_, {}); }

  /// Neither a round nor a checkpoint is out: nobody else has files of this directory in hand.
  [[nodiscard]] bool quiet() const { return !round_out_ && !checkpoint_out_; }
  /// No operation waits for a round, and none is out.
  [[nodiscard]] bool idle() const;
  [[nodiscard]] const std::optional<Error>& fenced() const { return fenced_; }
  [[nodiscard]] const WriterCounters& counters() const { return counters_; }

 private:
  struct SegmentState {
    std::shared_ptr<SegmentFiles> files;
    std::vector<SumEntry> unsaved_sums;  // not in the sum file yet
    std::uint64_t write_back_to = 0;     // where the next write-back begins
    std::uint64_t written_to = 0;
    bool unsynced = false;                   // written since the last checkpoint
    std::optional<std::uint64_t> sealed_at;  // index files wait for the checkpoint
  };
  struct Restart {
    RestartOp op;
    JournalRestart record;
  };
  struct LogState {
    std::string directory;
    std::uint32_t generation_min = 0;
    Offset written_end;
    Offset durable_end;
    Offset log_start;
    Offset checkpointed_end;       // in the recovery-point file
    Offset high_watermark;         // as noted last ...
    Offset stored_high_watermark;  // ... and at most this is in its file
    std::uint64_t restarts = 0;    // number of the last one
    std::map<Offset, SegmentState> segments;
    bool directory_unsynced = false;  // since the last checkpoint
    // For the next round:
    JournalRecord pending;
    std::uint64_t pending_bytes = 0;
    bool new_files = false;        // whose names are not durable yet
    bool flushing = false;         // the next round syncs all segments that need it
    bool written_unasked = false;  // bytes in memory durability since the last flush
    LogRef ref;
    std::vector<Offset> dirty;  // segments with bytes that a round has to make durable
    std::vector<DeleteSegmentsOp> deletions;
    std::vector<ReplaceSegmentsOp> replacements;
    std::optional<TruncateOp> truncation;
    std::optional<Restart> restart;
    bool restarting = false;  // until its files are changed nothing else is done for the log
  };
  struct RoundLog;
  class Round;
  class CheckpointJob;

  void execute(LogState& log, CreateSegmentOp& op);
  void execute(LogState& log, AppendOp& op);
  void execute(LogState& log, SealSegmentOp& op);
  void execute(LogState& log, ReplaceFileOp& op);
  void execute(LogState& log, TruncateOp& op);
  void execute(LogState& log, DeleteSegmentsOp& op);
  void execute(LogState& log, FlushOp& op);
  void execute(LogState& log, RestartOp& op);
  static void execute(LogState& log, NoteHighWatermarkOp& op);
  void execute(LogState& log, ReplaceSegmentsOp& op);

  SegmentState* segment(LogState& log, const std::shared_ptr<SegmentFiles>& files);
  static void maybe_start_write_back(const TopicPartitionId& id, SegmentState& segment);
  void write_failed(LogState& log, const AppendOp& op, const Error& error);
  Status discard(const std::string& path);
  void forget_deferred(const std::string& directory);
  void change_files();
  Status make_changes();
  Status lower_checkpoints();
  Status apply_truncation(LogState& log, const TruncateOp& op);
  Status make_restart(LogState& log, const Restart& restart);
  Status make_replacement(LogState& log, const ReplaceSegmentsOp& op);
  Status truncate_checksums(SegmentState& segment, std::uint64_t size);
  Status write_checkpoints();
  Status write_high_watermarks();
  Status make_deletions();
  Status remove_segments(LogState& log, DeleteSegmentsOp& op, std::size_t& budget);
  [[nodiscard]] bool has_other_file_changes(const TopicPartitionId& id) const;
  void want_round(const TopicPartitionId& id, LogState& log, const LogRef& ref);
  void take_everything(const TopicPartitionId& id, LogState& log, Round& round);
  void give_back(Round& round);
  void complete_checkpoint(CheckpointJob& job);
  void take_back(CheckpointJob& job);
  void fence(const Error& error);
  bool check(const Status& status);

  FileSystem& files_;
  const std::string directory_;
  Journal journal_;
  DeletedFiles deleted_files_;
  std::map<TopicPartitionId, LogState> logs_;
  std::set<TopicPartitionId> waiting_;  // logs that want a round
  std::map<std::string, std::vector<std::uint8_t>>
      deferred_;  // small files, written by the next checkpoint
  // Recorded in the journal, not made yet:
  std::vector<DeleteSegmentsOp> deletions_;
  std::vector<ReplaceSegmentsOp> replacements_;
  std::vector<TruncateOp> truncations_;
  std::vector<Restart> restarts_;
  bool changes_lack_space_ = false;  // those above are tried again, and the journal keeps them
  std::set<TopicPartitionId> gone_;  // logs that the file of high watermarks may still name
  std::vector<WriterEvent> events_;
  std::optional<Error> fenced_;
  bool round_out_ = false;
  bool checkpoint_out_ = false;
  bool journal_full_ = false;
  bool is_bandwidth_scarce_ = false;
  bool checkpoint_awaited_ = false;       // see SealSegmentOp
  std::uint64_t bytes_checkpointed_ = 0;  // of counters_.bytes_written, when the last one began
  WriterCounters counters_;
};

}  // namespace millrace::storage
