#pragma once

#include <absl/container/inlined_vector.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "storage/file_system.h"

/// What a Log asks of the disk, and what the disk answers. A Log (owned by a loop) decides and
/// never blocks; a DirectoryWriter (owned by the writer thread of its log directory) carries
/// operations out in order and reports back. "Written" and "durable" are different events.
namespace millrace::storage {

/// The files of one segment. The Log creates the object with its paths; the writer opens `log`
/// before it reports the first write to it, and the owner loop reads `log` only after such a
/// report, so the field needs no lock: the report orders the two. Kept alive by whoever still
/// reads.
struct SegmentFiles {
  std::string directory;  // of the partition
  Offset base_offset;
  std::shared_ptr<File> log;  // set once, by recovery or by the writer

  /// `<directory>/<20 digits of base_offset><suffix>`; suffix with its dot: ".log", ".index",
  /// ".sum".
  [[nodiscard]] std::string path(std::string_view suffix) const;
};

/// One entry of a segment's sum file (docs/formats/segment.md): CRC-32C over topic id, partition
/// and the 61 header bytes of the batch at `position`.
struct SumEntry {
  std::uint32_t position;
  std::uint32_t crc;

  friend bool operator==(const SumEntry&, const SumEntry&) = default;
};
/// The entries of one append, which mostly has one batch.
using SumEntries = absl::InlinedVector<SumEntry, 2>;

/// Names one incarnation of one Log towards the writer and back. `generation` grows when the Log
/// takes back what it handed out before: after a failed write, and with each truncation. After a
/// failure the writer drops operations of older generations, so that nothing queued behind the
/// failed write can land after it; the Log passes over answers to older generations, so that what
/// is said of records that were cut is never taken for what came in their place.
struct LogRef {
  TopicPartitionId id;
  std::uint32_t generation = 0;

  friend bool operator==(const LogRef&, const LogRef&) = default;
};

/// Whether acks of this log count synced bytes (the default) or written ones (millrace.durability).
enum class Durability { kFsync, kMemory };

/// Creates the segment's files (log preallocated by `preallocate_bytes` if not 0) and syncs the
/// partition's directory with the next round.
struct CreateSegmentOp {
  LogRef log;
  std::shared_ptr<SegmentFiles> segment;
  std::uint64_t preallocate_bytes = 0;
};

/// Writes whole batches at `position` of the segment. With kFsync the bytes, their sum entries and
/// `end_offset` become durable with the next commit round, which reports LogDurable.
struct AppendOp {
  LogRef log;
  std::shared_ptr<SegmentFiles> segment;
  std::uint64_t position;
  BytesChain bytes;
  SumEntries sums;
  Offset end_offset;  // log end offset after this write
  LeaderEpoch epoch;  // of the last batch
  Durability durability;
  bool is_write_awaited = true;  // see LogWritten::is_awaited
};

/// Saves the segment's index files and all its sums up to byte `size` in the background, synced,
/// and reports SegmentSaved. Sent when the segment gets no more appends, for the active one when it
/// is checkpointed, and again when compaction waits for it.
struct SealSegmentOp {
  /// Who waits for the files. If anybody does, the writer wants a checkpoint.
  enum class Waiter : std::uint8_t { kNone, kCompaction, kIndexCache };

  LogRef log;
  std::shared_ptr<SegmentFiles> segment;
  std::uint64_t size;
  std::vector<std::uint8_t> offset_index;
  std::vector<std::uint8_t> time_index;
  Waiter waiter = Waiter::kNone;
  bool is_tail = false;               // the files keep their entries before these
  std::uint64_t unindexed_bytes = 0;  // at most this much of the segment is not in the old files
};

/// Replaces a small file as a whole: written beside it, synced, renamed, directory synced; reports
/// FileReplaced. For checkpoints, epoch caches and producer snapshots.
struct ReplaceFileOp {
  LogRef log;
  std::string path;
  std::vector<std::uint8_t> content;
};

/// Cuts the log: removes `removed` segments and `stale_files`, cuts `segment` and its sums at
/// `size`, removes its index files (they may name what was cut), replaces the epoch cache; all
/// synced before LogTruncated is reported, and recorded in the journal, so that recovery neither
/// redoes journal records from before the cut nor takes the cut for damage.
struct TruncateOp {
  LogRef log;
  std::shared_ptr<SegmentFiles> segment;
  std::uint64_t size;
  Offset end_offset;
  std::vector<std::shared_ptr<SegmentFiles>> removed;
  std::vector<std::uint8_t> epoch_cache;
  std::vector<std::uint8_t> compaction_state;  // empty: as it was
  std::vector<std::string> stale_files;        // paths of producer snapshots above the cut
};

/// Takes everything away that the log had, whatever state its files are in, and begins anew with
/// `segment`, whose base offset is the new log start and end. Durable before LogTruncated is
/// reported: the journal first, then the files (storage/writer/log_restart.h).
struct RestartOp {
  LogRef log;
  std::shared_ptr<SegmentFiles> segment;
  /// Files of segments from this base on are damaged, or behind damage, and are kept aside.
  std::optional<Offset> damaged_from;
  std::vector<std::uint8_t> producer_snapshot{};  // for the new log start; empty: none
};

/// Renames the segments' files to `*.deleted` and removes them, and `stale_files`, in the
/// background. `log_start` is recorded first, so that a crash never brings the records back.
/// Carried out whatever its generation: it concerns only what no failure can take back.
struct DeleteSegmentsOp {
  LogRef log;
  std::vector<std::shared_ptr<SegmentFiles>> segments;
  Offset log_start;
  std::vector<std::string> stale_files;  // paths of producer snapshots that nothing needs any more
  /// A producer snapshot to write before the deletion is recorded, not with the next checkpoint:
  /// only it tells afterwards that the last deleted offsets were transaction markers, and which
  /// producers wrote the uploaded records. Empty: none.
  std::string urgent_snapshot{};
};

/// How far a log can tell that it was compacted. Of two of them the larger offsets hold.
struct CompactionMarks {
  /// Records below may be the reason why older ones are gone: a log that is cut lower lacks those.
  Offset reason_end{0};
  /// Deletions below may be gone, and every record with them that they had deleted. A replica that
  /// ends lower and was not copied from such a log would keep those records for ever.
  Offset purged_end{0};

  void raise(const CompactionMarks& other);
  /// Whether a copy of the log that ends at `end` may have records whose deletions are gone here,
  /// though it was made of a log where those below `copied_purged_end` were.
  [[nodiscard]] bool has_lost_deletions_for(Offset end, Offset copied_purged_end) const {
    return end < purged_end && copied_purged_end < purged_end;
  }
  friend bool operator==(const CompactionMarks&, const CompactionMarks&) = default;
};

/// Puts a compacted segment in the place of those that it was made of. `marks` are recorded first,
/// so that a crash never forgets that records are gone. Without a segment only they are recorded.
/// Carried out whatever its generation, like DeleteSegmentsOp; reports SegmentsReplaced.
struct ReplaceSegmentsOp {
  LogRef log;
  std::vector<std::shared_ptr<SegmentFiles>> replaced;  // adjoin each other
  std::shared_ptr<SegmentFiles> segment;
  std::uint64_t number = 0;  // in the names of its files: compacted_suffix()
  Offset end;                // where the next segment begins
  CompactionMarks marks;
};

/// Syncs what was written to this log with Durability::kMemory or truncated after a failed write,
/// and reports LogDurable even if there is neither.
struct FlushOp {
  LogRef log;
  Offset end_offset;
};

/// Records below are committed. Remembered, and written with the next checkpoint: nothing waits for
/// it, and nothing is reported.
struct NoteHighWatermarkOp {
  LogRef log;
  Offset high_watermark;
};

using WriteOp =
    std::variant<CreateSegmentOp, AppendOp, SealSegmentOp, ReplaceFileOp, TruncateOp,
                 DeleteSegmentsOp, FlushOp, RestartOp, NoteHighWatermarkOp, ReplaceSegmentsOp>;
/// Whether it is carried out whatever its generation: it concerns only what no failure takes back.
inline bool survives_failure(const WriteOp& op) {
  return std::holds_alternative<DeleteSegmentsOp>(op) ||
         std::holds_alternative<ReplaceSegmentsOp>(op);
}
/// For traces: kind, file and numbers, not the bytes.
std::string describe(const WriteOp& op);

/// All appends up to `end_offset` were handed to the operating system: readable, not durable.
struct LogWritten {
  LogRef log;
  Offset end_offset;
  /// If false, the log's owner need not be woken: it has nothing to do before LogDurable.
  bool is_awaited = true;
};

/// Everything below `end_offset` survives a power cut, and the journal says so. No power cut brings
/// back records below `log_start`.
struct LogDurable {
  LogRef log;
  Offset end_offset;
  Offset log_start{0};
};

/// A truncation or restart is durable: no power cut brings back what it took.
struct LogTruncated {
  LogRef log;
  Offset end_offset;
};

/// The files named by a SealSegmentOp are complete and synced: the segment can be read from its
/// files alone.
struct SegmentSaved {
  LogRef log;
  Offset base_offset;
  std::uint64_t size;  // of the operation
};

/// The compacted segment is in its place, under its name.
struct SegmentsReplaced {
  LogRef log;
  std::shared_ptr<SegmentFiles> segment;
};

struct FileReplaced {
  LogRef log;
  std::string path;
};

/// A write of this log failed for lack of space (kNoSpace): nothing at or above `good_end` is in
/// the log's files, and every operation of this generation that follows is dropped.
struct LogWriteFailed {
  LogRef log;
  Error error;
  Offset good_end;
};

/// A sync or write failed otherwise: the directory is fenced. Nothing of the round in flight is
/// acked and no operation is carried out any more.
struct DirectoryFenced {
  Error error;
};

using WriterEvent = std::variant<LogWritten, LogDurable, LogTruncated, SegmentSaved, FileReplaced,
                                 SegmentsReplaced, LogWriteFailed, DirectoryFenced>;

}  // namespace millrace::storage
