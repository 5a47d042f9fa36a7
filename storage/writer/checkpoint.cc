#include "storage/writer/checkpoint.h"

#include <algorithm>
#include <array>

#include "storage/segment/index_files.h"
#include "storage/segment/sum.h"
#include "storage/whole_file.h"
#include "storage/writer/space_reserve.h"

namespace millrace::storage {

Checkpoint::Checkpoint(FileSystem& files, WriterLogs& logs, DeferredFiles deferred,
                       OffsetFiles offsets, std::string reserve_directory)
    : files_(files),
      deferred_(std::move(deferred)),
      offsets_(std::move(offsets)),
      reserve_directory_(std::move(reserve_directory)) {
  for (auto& [id, log] : logs) {
    for (auto& [base, state] : log.segments) {
      if (!state.unsynced && state.unsaved_sums.empty() && !state.sealed_at) continue;
      if (!state.files->log) continue;
      parts_.push_back({id, state.files, std::exchange(state.unsaved_sums, {}),
                        std::exchange(state.sealed_at, std::nullopt), state.written_to,
                        std::exchange(state.unsynced, false)});
    }
    if (std::exchange(log.directory_unsynced, false)) directories_.insert(log.directory);
  }
}

void Checkpoint::run(const RunAll& run_all, std::function<bool()> is_abandoned) {
  is_abandoned_ = std::move(is_abandoned);
  save_logs(run_all);
  if (status_) offsets_status_ = offsets_.write(files_);
}

void Checkpoint::save_logs(const RunAll& run_all) {
  constexpr std::uint64_t kFirstLoanBytes = 128 << 10;
  bool lacks_space = attempt(run_all);
  if (!lacks_space || reserve_directory_.empty()) return;
  for (auto bytes = kFirstLoanBytes;
       lacks_space && borrow_from_reserve(files_, reserve_directory_, bytes); bytes *= 2)
    lacks_space = attempt(run_all);
  if (lacks_space) refill_reserve(files_, reserve_directory_);
}

/// Returns whether the attempt lacked space, and may be tried again.
bool Checkpoint::attempt(const RunAll& run_all) {
  status_ = write_and_sync(run_all);
  if (status_ || status_.error().code != ErrorCode::kNoSpace) return false;
  const Status undone = undo_checksums();
  if (!undone) status_ = undone;
  return undone.has_value();
}

void Checkpoint::add_step(Steps& steps, std::function<Status()> step) const {
  steps.add([this, step = std::move(step)]() -> Status {
    if (is_abandoned_ && is_abandoned_())
      return fail(ErrorCode::kShuttingDown, "the checkpoint was abandoned");
    return step();
  });
}

/// Writes everything before it syncs anything: write-back that has begun for all files takes half
/// the time of one after the other, because the file system commits them together.
Status Checkpoint::write_and_sync(const RunAll& run_all) {
  constexpr int kFilesPerStep = 32;  // bounds the temporary files of each thread
  Steps writes;
  for (Part& part : parts_) add_step(writes, [this, &part] { return write(part); });
  RETURN_IF_ERROR(writes.run(run_all));
  Steps syncs;
  for (const Part& part : parts_) add_step(syncs, [&part] { return sync(part); });
  for (auto end = deferred_.cbegin(); end != deferred_.cend();) {
    const auto begin = end;
    std::ranges::advance(end, kFilesPerStep, deferred_.cend());
    add_step(syncs, [this, begin, end] { return replace(begin, end); });
  }
  for (const auto& [path, file] : deferred_) directories_.insert(directory_of(path));
  RETURN_IF_ERROR(syncs.run(run_all));
  for (const Part& part : parts_) {
    if (part.checksum_file && part.checksums_at == 0) directories_.insert(part.files->directory);
  }
  Steps names;
  for (const std::string& path : directories_)
    add_step(names, [this, path] { return files_.sync_directory(path); });
  return names.run(run_all);
}

/// The files before a failure are still replaced, which frees the space of their old contents.
Status Checkpoint::replace(DeferredFiles::const_iterator begin, DeferredFiles::const_iterator end) {
  std::vector<StagedFile> staged;
  for (; begin != end; ++begin) {
    auto file = stage(begin->first, begin->second);
    if (!file) {
      RETURN_IF_ERROR(sync_and_rename(files_, staged));
      return fail(file.error());
    }
    staged.push_back(std::move(*file));
  }
  return sync_and_rename(files_, staged);
}

Result<StagedFile> Checkpoint::stage(const std::string& path, const DeferredFile& file) {
  std::vector<std::uint8_t> joined;
  if (file.is_index_tail) {
    ASSIGN_OR_RETURN(joined, join_index_file(files_, path, file.content));
  }
  const ByteView content = file.is_index_tail ? joined : file.content;
  ASSIGN_OR_RETURN(StagedFile staged, stage_file(files_, path, content));
  staged.temporary->start_write_back(0, content.size());
  return staged;
}

Status Checkpoint::write(Part& part) {
  if (part.needs_sync) part.files->log->start_write_back(0, part.written_to);
  if (part.checksums.empty()) return {};
  ASSIGN_OR_RETURN(part.checksum_file,
                   files_.open(part.files->path(".sum"), OpenMode::kCreateReadWrite));
  ASSIGN_OR_RETURN(part.checksums_at, part.checksum_file->size());
  const auto bytes = encode_sums(part.checksums);
  const std::array<ByteView, 1> pieces{bytes};
  RETURN_IF_ERROR(part.checksum_file->write_at(part.checksums_at, pieces));
  part.checksum_file->start_write_back(part.checksums_at, bytes.size());
  return {};
}

/// The next checkpoint writes them again, and a checksum file has each entry once. Synced, or a log
/// that is truncated before then could find its old entries after a power cut.
Status Checkpoint::undo_checksums() {
  for (const Part& part : parts_) {
    if (!part.checksum_file) continue;
    RETURN_IF_ERROR(part.checksum_file->truncate(part.checksums_at));
    RETURN_IF_ERROR(part.checksum_file->sync());
  }
  return {};
}

Status Checkpoint::sync(const Part& part) {
  if (part.checksum_file) RETURN_IF_ERROR(part.checksum_file->sync());
  return part.needs_sync ? part.files->log->sync() : Status();
}

void Checkpoint::complete(WriterLogs& logs, std::vector<WriterEvent>& events) const {
  for (const auto& part : parts_) {
    WriterLog* const log = logs.find(part.id);
    if (log == nullptr || !part.sealed_at) continue;
    events.push_back(SegmentSaved{log->ref, part.files->base_offset, *part.sealed_at});
  }
  if (!offsets_.recovery_points) return;
  for (const auto& [id, end] : *offsets_.recovery_points) logs.at(id).checkpointed_end = end;
}

void Checkpoint::restore(WriterLogs& logs, DeferredFiles& deferred) {
  for (auto& [path, content] : deferred_) deferred.try_emplace(path, std::move(content));
  for (auto& part : parts_) {
    WriterLog* const log = logs.find(part.id);
    if (log == nullptr) continue;
    const auto state = log->segments.find(part.files->base_offset);
    if (state == log->segments.end()) continue;
    state->second.unsynced = true;
    if (!state->second.sealed_at) state->second.sealed_at = part.sealed_at;
    auto& sums = state->second.unsaved_sums;
    sums.insert(sums.begin(), part.checksums.begin(), part.checksums.end());
    log->directory_unsynced = true;
  }
}

}  // namespace millrace::storage
