#include "storage/scrub.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/log/log.h"
#include "storage/planted.h"
#include "storage/segment/index_files.h"
#include "storage/segment/segment_reader.h"
#include "storage/segment/sum.h"

namespace millrace::storage {

namespace {

/// Null when the log does not have these files any more.
const LogSegment* segment_with(const Log& log, const SegmentFiles& files) {
  const std::span segments(log.segments());
  const auto found =
      std::ranges::lower_bound(segments, files.base_offset, {},
                               [](const LogSegment& each) { return each.files->base_offset; });
  return found != segments.end() && found->files.get() == &files ? &*found : nullptr;
}

/// A checksum entry with a corrupt position stays beside the correct one that the journal restores.
/// Reads ignore that entry until a read starts at its position.
Status check_for_extra_checksums(const ReadPlan& read, const ReadResult& result) {
  const std::uint64_t begin = result.next_position - result.bytes.size();
  std::size_t batches = 0;
  for (const SharedBytes& piece : result.bytes.pieces()) {
    for (ByteView rest = piece.view(); !rest.empty(); ++batches)
      rest = rest.subspan(kafka::read_batch_header(rest).total_bytes());
  }
  if (read.index->sums_between(begin, result.next_position).sums().size() == batches) return {};
  return fail(ErrorCode::kCorruptMessage,
              fmt::format("{} has a checksum for a position where no batch begins, after byte {}",
                          read.files->path(".sum"), begin));
}

}  // namespace

Result<ScrubStep> scrub(FileSystem& files, const ScrubPlan& plan) {
  const OpenMode mode = planted(Bug::kScrubReadsCache) ? OpenMode::kRead : OpenMode::kReadUncached;
  ReadPlan read = plan.read;
  const Offset base = read.files->base_offset;
  read.files =
      std::make_shared<SegmentFiles>(SegmentFiles{plan.read.files->directory, base, nullptr});
  ASSIGN_OR_RETURN(read.files->log, files.open(read.files->path(".log"), mode));
  ScrubStep step;
  if (!read.index) {
    ASSIGN_OR_RETURN(read.index, load_index(files, *read.files, read.end, mode));
    step.bytes = read.index->sums().size() * kSumEntryBytes;
  }
  if (plan.is_saved) {
    const auto relative = static_cast<std::uint32_t>(read.from - base);
    read.position = std::min(read.index->read_position(relative), read.end);
    step.index = read.index;
  }
  ASSIGN_OR_RETURN(const ReadResult result, read_now(files, read));
  RETURN_IF_ERROR(check_for_extra_checksums(read, result));
  step.bytes += result.bytes.size();
  step.next = result.bytes.empty() ? read.limit : result.next;
  return step;
}

bool ScrubPass::is_done(const Log& log) const {
  return std::max(next_, log.log_start()) >= std::min(end_, log.written_end());
}

std::optional<ScrubPlan> ScrubPass::plan(Log& log) const {
  if (log.truncating() || log.compactor().is_replacing()) return std::nullopt;
  auto read = log.plan_read(std::max(next_, log.log_start()), end_, kScrubStepBytes);
  if (!read || !*read) return std::nullopt;
  ScrubPlan plan{std::move(**read)};
  const LogSegment& segment = *segment_with(log, *plan.read.files);
  plan.read.limit = std::min(plan.read.limit, segment.end_offset);
  plan.is_saved = !plan.read.index || (segment.saved && !planted(Bug::kScrubTrustsLoadedSums));
  if (plan.is_saved) {
    const bool is_same = files_.lock() == segment.files && generation_ == plan.read.generation &&
                         index_end_ == plan.read.end;
    plan.read.index = is_same ? index_ : nullptr;
  }
  return plan;
}

bool ScrubPass::is_outdated(const Log& log, const ScrubPlan& plan) {
  if (planted(Bug::kOutdatedScrubBelieved)) return false;
  return log.outdated(plan.read) || log.compactor().is_replacing() ||
         segment_with(log, *plan.read.files) == nullptr;
}

void ScrubPass::on_step(const ScrubPlan& plan, ScrubStep step) {
  next_ = step.next;
  files_ = plan.read.files;
  generation_ = plan.read.generation;
  index_ = std::move(step.index);
  index_end_ = plan.read.end;
}

}  // namespace millrace::storage
