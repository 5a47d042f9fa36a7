#include "node/metadata_log/log_writer.h"

#include <algorithm>
#include <array>

#include "node/metadata_log/planted.h"
#include "storage/segment/sum.h"
#include "storage/segment_recovery.h"
#include "storage/whole_file.h"

namespace millrace::node {
namespace {

constexpr const char* kEpochFile = "/leader-epoch-checkpoint";
constexpr std::uint64_t kWholeFile = std::uint64_t{1} << 40;
/// Space that is made sure of at a time, and what has to be left of it.
constexpr std::uint64_t kReserveBytes = 1 << 20;
constexpr std::uint64_t kReserveBytesMin = kReserveBytes / 2;

}  // namespace

void LogWriter::go_on(std::shared_ptr<storage::File> segment, std::uint64_t bytes) {
  active_ = std::move(segment);
  active_bytes_ = reserved_bytes_ = bytes;
  sums_.reset();
}

Status LogWriter::carry_out(storage::Log& log) {
  auto ops = log.take_ops();
  for (auto& op : ops) {
    const auto ref = std::visit([](const auto& each) { return each.log; }, op);
    const auto status = std::visit([&](auto& each) { return execute(log, each); }, op);
    if (status) continue;
    if (status.error().code == ErrorCode::kNoSpace) {
      log.on_write_failed({ref, status.error(), log.written_end()});
      log.resume();
    }
    return status;
  }
  return {};
}

Status LogWriter::execute(storage::Log&, storage::CreateSegmentOp& op) {
  ASSIGN_OR_RETURN(op.segment->log,
                   files_.open(op.segment->path(".log"), storage::OpenMode::kCreateReadWrite));
  names_unsynced_ = true;
  sums_.reset();
  return {};
}

Result<std::shared_ptr<storage::File>> LogWriter::sums_of(const storage::SegmentFiles& segment) {
  if (!sums_ || sums_base_ != segment.base_offset) {
    ASSIGN_OR_RETURN(sums_, files_.open(segment.path(".sum"), storage::OpenMode::kCreateReadWrite));
    sums_base_ = segment.base_offset;
  }
  return sums_;
}

/// Entries have one offset each, so the place in the sum file follows from the offset.
Status LogWriter::execute(storage::Log& log, storage::AppendOp& op) {
  ASSIGN_OR_RETURN(const auto sums, sums_of(*op.segment));
  const auto number = static_cast<std::uint64_t>(op.end_offset - op.segment->base_offset) - 1;
  const auto sum = storage::encode_sums(op.sums);
  std::vector<ByteView> pieces;
  for (const auto& piece : op.bytes.pieces()) pieces.push_back(piece.view());
  auto written = op.segment->log->write_at(op.position, pieces);
  const std::array<ByteView, 1> sum_pieces{ByteView(sum)};
  if (written) written = sums->write_at(number * storage::kSumEntryBytes, sum_pieces);
  if (!written && written.error().code == ErrorCode::kNoSpace) {
    RETURN_IF_ERROR(op.segment->log->truncate(op.position));
    RETURN_IF_ERROR(sums->truncate(number * storage::kSumEntryBytes));
  }
  if (number == 0) names_unsynced_ = true;
  for (const auto& file : {op.segment->log, sums}) {
    if (std::find(unsynced_.begin(), unsynced_.end(), file) == unsynced_.end())
      unsynced_.push_back(file);
  }
  RETURN_IF_ERROR(written);
  if (std::exchange(active_, op.segment->log) != op.segment->log) reserved_bytes_ = 0;
  active_bytes_ = op.position + op.bytes.size();
  log.on_written({op.log, op.end_offset});
  return {};
}

Status LogWriter::execute(storage::Log& log, storage::SealSegmentOp& op) {
  RETURN_IF_ERROR(storage::replace_whole_file(files_, op.segment->path(".index"), op.offset_index));
  RETURN_IF_ERROR(
      storage::replace_whole_file(files_, op.segment->path(".timeindex"), op.time_index));
  log.on_saved({op.log, op.segment->base_offset, op.size});
  return {};
}

/// Recovery reads every entry of this log and writes the file of their terms, so that no election
/// has to wait for it.
Status LogWriter::execute(storage::Log&, storage::ReplaceFileOp& op) {
  if (op.path == directory_ + kEpochFile) return {};
  return storage::replace_whole_file(files_, op.path, op.content);
}

/// The last segment goes first: whatever a crash leaves has no hole.
Status LogWriter::execute(storage::Log& log, storage::TruncateOp& op) {
  for (auto files = op.removed.rbegin(); files != op.removed.rend(); ++files)
    RETURN_IF_ERROR(storage::remove_segment(files_, **files));
  for (const char* suffix : {".index", ".timeindex"})
    RETURN_IF_ERROR(storage::remove_if_there(files_, op.segment->path(suffix)));
  for (const auto& path : op.stale_files) RETURN_IF_ERROR(storage::remove_if_there(files_, path));
  RETURN_IF_ERROR(op.segment->log->truncate(op.size));
  RETURN_IF_ERROR(op.segment->log->sync());
  ASSIGN_OR_RETURN(const auto sums, sums_of(*op.segment));
  const auto entries = static_cast<std::uint64_t>(op.end_offset - op.segment->base_offset);
  RETURN_IF_ERROR(sums->truncate(entries * storage::kSumEntryBytes));
  RETURN_IF_ERROR(sums->sync());
  // Not replaced, which would need space where there may be none: recovery reads every entry.
  RETURN_IF_ERROR(storage::remove_if_there(files_, directory_ + kEpochFile));
  RETURN_IF_ERROR(files_.sync_directory(directory_));
  active_ = op.segment->log;
  active_bytes_ = reserved_bytes_ = op.size;  // the space behind it went too
  log.on_truncated({op.log, op.end_offset});
  return {};
}

/// From the oldest on, so that a crash leaves no hole.
Status LogWriter::execute(storage::Log&, storage::DeleteSegmentsOp& op) {
  for (const auto& segment : op.segments)
    RETURN_IF_ERROR(storage::remove_segment(files_, *segment));
  for (const auto& path : op.stale_files) RETURN_IF_ERROR(storage::remove_if_there(files_, path));
  return {};
}

Status LogWriter::execute(storage::Log&, storage::FlushOp&) {
  return {};  // every save is synced
}

/// QuorumStore begins anew in its own way, and the quorum knows what is committed.
Status LogWriter::execute(storage::Log& log, storage::RestartOp&) {
  CHECK_MSG(false, log.describe());
  return {};
}

Status LogWriter::execute(storage::Log&, storage::NoteHighWatermarkOp&) {
  return {};
}

/// The metadata log becomes shorter by snapshots.
Status LogWriter::execute(storage::Log& log, storage::ReplaceSegmentsOp&) {
  CHECK_MSG(false, log.describe());
  return {};
}

/// The file system commits together what is on its way to the disk when the first is synced.
Status LogWriter::sync() {
  for (const auto& file : unsynced_) file->start_write_back(0, kWholeFile);
  for (const auto& file : std::exchange(unsynced_, {})) {
    if (planted(Bug::kEntriesNotSynced)) continue;
    const auto synced = file->sync();
    if (!planted(Bug::kSyncErrorIgnored)) RETURN_IF_ERROR(synced);
  }
  if (std::exchange(names_unsynced_, false) && !planted(Bug::kNamesNotSynced))
    RETURN_IF_ERROR(files_.sync_directory(directory_));
  return {};
}

Status LogWriter::reserve() {
  if (reserved_bytes_ >= active_bytes_ + kReserveBytesMin) return {};
  RETURN_IF_ERROR(active_->allocate(active_bytes_, kReserveBytes, true));
  reserved_bytes_ = active_bytes_ + kReserveBytes;
  return {};
}

}  // namespace millrace::node
