#include <algorithm>
#include <array>

#include "storage/checkpoint_file.h"
#include "storage/segment/sum.h"
#include "storage/whole_file.h"
#include "storage/writer/directory_writer.h"
#include "storage/writer/space_reserve.h"

/// The checkpoints that a DirectoryWriter hands out to other threads.
namespace millrace::storage {

namespace {

/// A checkpoint begins when the journal file in use is this full and the other one is not free yet:
/// soon after the turn, so that the rounds have nearly a whole file to go on with meanwhile.
constexpr double kCheckpointFill = 0.05;
/// ... or when so many small files wait for one.
constexpr std::size_t kDeferredFilesMax = 8192;

}  // namespace

class DirectoryWriter::CheckpointJob final : public Checkpoint {
 public:
  struct Part {
    TopicPartitionId id;
    std::shared_ptr<SegmentFiles> files;
    std::vector<SumEntry> sums;
    std::optional<std::uint64_t> sealed_at;
    std::uint64_t written_to = 0;
    // While the job runs:
    std::shared_ptr<File> sum_file = nullptr;
    std::uint64_t sums_at = 0;  // size of the sum file before
  };

  explicit CheckpointJob(FileSystem& files) : files_(files) {}

  void run(const RunAll& run_all) override {
    constexpr std::uint64_t kFirstLoanBytes = 128 << 10;
    bool lacks_space = attempt(run_all);
    if (!lacks_space || reserve_directory.empty()) return;
    for (auto bytes = kFirstLoanBytes;
         lacks_space && borrow_from_reserve(files_, reserve_directory, bytes); bytes *= 2)
      lacks_space = attempt(run_all);
    if (lacks_space) refill_reserve(files_, reserve_directory);
  }

  /// Set where compaction waits for it, and will give back the space that it borrows.
  std::string reserve_directory;
  std::vector<Part> parts;
  std::map<std::string, std::vector<std::uint8_t>> deferred;
  std::set<std::string> directories;
  std::map<TopicPartitionId, Offset> synced_ends;
  std::uint64_t filling = 0;
  bool changes_wait = false;  // records were taken back before it began, and files have them still
  Status status;

 private:
  /// Whether it lacked space, and may be tried again.
  bool attempt(const RunAll& run_all) {
    status = write_and_sync(run_all);
    if (status || status.error().code != ErrorCode::kNoSpace) return false;
    const Status undone = take_back_sums();
    if (!undone) status = undone;
    return undone.has_value();
  }

  /// Writes everything before it syncs anything: write-back that has begun for all files takes half
  /// the time of one after the other, because the file system commits them together.
  Status write_and_sync(const RunAll& run_all) {
    Steps writes;
    for (Part& part : parts) writes.add([this, &part] { return write(part); });
    RETURN_IF_ERROR(writes.run(run_all));
    Steps syncs;
    for (const Part& part : parts) syncs.add([&part] { return sync(part); });
    for (const auto& [path, content] : deferred) {
      syncs.add([this, &path = path, &content = content] {
        return replace_whole_file(files_, path, content);
      });
    }
    RETURN_IF_ERROR(syncs.run(run_all));
    for (const Part& part : parts) {
      if (part.sum_file && part.sums_at == 0) directories.insert(part.files->directory);
    }
    Steps names;
    for (const std::string& path : directories)
      names.add([this, path] { return files_.sync_directory(path); });
    return names.run(run_all);
  }

  Status write(Part& part) {
    part.files->log->start_write_back(0, part.written_to);
    if (part.sums.empty()) return {};
    ASSIGN_OR_RETURN(part.sum_file,
                     files_.open(part.files->path(".sum"), OpenMode::kCreateReadWrite));
    ASSIGN_OR_RETURN(part.sums_at, part.sum_file->size());
    const auto bytes = encode_sums(part.sums);
    const std::array<ByteView, 1> pieces{bytes};
    RETURN_IF_ERROR(part.sum_file->write_at(part.sums_at, pieces));
    part.sum_file->start_write_back(part.sums_at, bytes.size());
    return {};
  }

  /// The next checkpoint writes them again, and a sum file has each entry once. Synced, or a log
  /// that is cut before then could find its old entries after a power cut.
  Status take_back_sums() {
    for (const Part& part : parts) {
      if (!part.sum_file) continue;
      RETURN_IF_ERROR(part.sum_file->truncate(part.sums_at));
      RETURN_IF_ERROR(part.sum_file->sync());
    }
    return {};
  }

  static Status sync(const Part& part) {
    if (part.sum_file) RETURN_IF_ERROR(part.sum_file->sync());
    return part.files->log->sync();
  }

  FileSystem& files_;
};

bool DirectoryWriter::wants_checkpoint() const {
  if (checkpoint_out_ || fenced_) return false;
  const bool low = journal_.fill() > kCheckpointFill && !journal_.other_is_free();
  const bool much = counters_.bytes_written - bytes_checkpointed_ >= kCheckpointEveryBytes;
  return checkpoint_awaited_ || journal_full_ || changes_lack_space_ || low || much ||
         deferred_.size() > kDeferredFilesMax;
}

std::unique_ptr<Checkpoint> DirectoryWriter::start_checkpoint() {
  if (checkpoint_out_ || fenced_) return nullptr;
  auto job = std::make_unique<CheckpointJob>(files_);
  job->filling = journal_.filling();
  if (checkpoint_awaited_) job->reserve_directory = directory_;
  job->changes_wait = !replacements_.empty() || !truncations_.empty() || !restarts_.empty();
  job->deferred = std::exchange(deferred_, {});
  for (auto& [id, log] : logs_) {
    for (auto& [base, state] : log.segments) {
      if (!state.unsynced && state.unsaved_sums.empty()) continue;
      if (!state.files->log) continue;
      job->parts.push_back({id, state.files, std::exchange(state.unsaved_sums, {}),
                            std::exchange(state.sealed_at, std::nullopt), state.written_to});
      state.unsynced = false;
    }
    if (std::exchange(log.directory_unsynced, false)) job->directories.insert(log.directory);
    job->synced_ends[id] = log.written_end;
  }
  bytes_checkpointed_ = counters_.bytes_written;
  checkpoint_out_ = true;
  checkpoint_awaited_ = false;
  return job;
}

void DirectoryWriter::finish_checkpoint(std::unique_ptr<Checkpoint> done) {
  checkpoint_out_ = false;
  ++counters_.checkpoints;
  complete_checkpoint(static_cast<CheckpointJob&>(*done));
  change_files();
}

void DirectoryWriter::complete_checkpoint(CheckpointJob& job) {
  if (!job.status) {
    if (job.status.error().code != ErrorCode::kNoSpace) return fence(job.status.error());
    return take_back(job);
  }
  for (const auto& part : job.parts) {
    const auto found = logs_.find(part.id);
    if (found == logs_.end() || !part.sealed_at) continue;
    events_.push_back(SegmentSaved{found->second.ref, part.files->base_offset, *part.sealed_at});
  }
  for (const auto& [id, end] : job.synced_ends) {
    const auto found = logs_.find(id);
    if (found == logs_.end()) continue;
    // Only lower_checkpoints() lowers it for a truncation, because that waits until the file is
    // written.
    LogState& log = found->second;
    log.checkpointed_end = std::max(log.checkpointed_end, std::min(end, log.written_end));
  }
  const auto written = write_checkpoints();
  if (!written && written.error().code == ErrorCode::kNoSpace) return;  // the next one tries again
  if (!check(written)) return;
  if (job.changes_wait) return;  // the journal alone knows of them
  journal_.release_before(job.filling);
  journal_full_ = false;
}

/// No space for sums or indexes: they wait in memory for the next checkpoint, and so does the
/// journal.
void DirectoryWriter::take_back(CheckpointJob& job) {
  for (auto& [path, content] : job.deferred) deferred_.try_emplace(path, std::move(content));
  for (auto& part : job.parts) {
    const auto log = logs_.find(part.id);
    if (log == logs_.end()) continue;
    const auto state = log->second.segments.find(part.files->base_offset);
    if (state == log->second.segments.end()) continue;
    state->second.unsynced = true;
    if (!state->second.sealed_at) state->second.sealed_at = part.sealed_at;
    auto& sums = state->second.unsaved_sums;
    sums.insert(sums.begin(), part.sums.begin(), part.sums.end());
    log->second.directory_unsynced = true;
  }
}

Status DirectoryWriter::write_checkpoints() {
  PartitionOffsets ends;
  PartitionOffsets starts;
  for (const auto& [id, log] : logs_) {
    ends[id] = log.checkpointed_end;
    if (log.log_start > Offset(0)) starts[id] = log.log_start;
  }
  const auto write = [&](const char* name, const PartitionOffsets& offsets) {
    return replace_whole_file(files_, directory_ + name,
                              as_bytes(format_partition_offsets(offsets)));
  };
  RETURN_IF_ERROR(write(kRecoveryPointFile, ends));
  RETURN_IF_ERROR(write(kLogStartFile, starts));
  const bool moved = std::any_of(logs_.begin(), logs_.end(), [](const auto& each) {
    return each.second.high_watermark != each.second.stored_high_watermark;
  });
  return moved || !gone_.empty() ? write_high_watermarks() : Status();
}

Status DirectoryWriter::write_high_watermarks() {
  PartitionOffsets noted;
  for (auto& [id, log] : logs_) {
    if (log.high_watermark > Offset(0)) noted[id] = log.high_watermark;
    // Whether the new file or the old one is there after a failure is not known.
    log.stored_high_watermark = std::max(log.stored_high_watermark, log.high_watermark);
  }
  RETURN_IF_ERROR(
      replace_whole_file(files_, directory_ + kHighWatermarkFile,
                         as_bytes(format_partition_offsets(noted, kHighWatermarkVersion))));
  for (auto& [id, log] : logs_) log.stored_high_watermark = log.high_watermark;
  gone_.clear();
  return {};
}

}  // namespace millrace::storage
