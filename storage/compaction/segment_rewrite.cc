#include "storage/compaction/segment_rewrite.h"

#include <fmt/format.h>

#include <array>

#include "storage/log/replicated_run.h"
#include "storage/segment/sum.h"
#include "storage/whole_file.h"
#include "storage/writer/space_reserve.h"

namespace millrace::storage {

namespace {
constexpr std::size_t kBufferBytes = 1 << 20;
}

std::string compacted_suffix(std::string_view suffix, std::uint64_t number) {
  return fmt::format("{}{}{}", suffix, kCompactedMark, number);
}

SegmentRewrite::SegmentRewrite(FileSystem& files, const TopicPartitionId& id, std::string directory,
                               Offset base, std::uint64_t number, const LogConfig& config,
                               bool may_borrow)
    : files_(files), id_(id), number_(number), config_(config), may_borrow_(may_borrow) {
  segment_.files =
      std::make_shared<SegmentFiles>(SegmentFiles{std::move(directory), base, nullptr});
  segment_.end_offset = base;
  segment_.index = std::make_shared<SegmentIndex>();
}

std::string SegmentRewrite::path(std::string_view suffix) const {
  return segment_.files->path(compacted_suffix(suffix, number_));
}

bool SegmentRewrite::has_room_for(std::uint64_t bytes, const SegmentIndex& index,
                                  Offset end) const {
  const bool deletes_by_time = config_.delete_by_retention && config_.retention_ms >= 0;
  const bool has_times = segment_.first_timestamp != kNoTimestamp && !index.times().empty();
  if (deletes_by_time && has_times &&
      index.times().back().timestamp - segment_.first_timestamp > config_.segment_ms)
    return false;
  return segment_.bytes + bytes <= config_.segment_bytes &&
         segment_.index->sums().size() + index.sums().size() <= kSumEntriesMax &&
         end - segment_.files->base_offset <= kRelativeOffsetMax &&
         (segment_.index->offsets().size() + bytes / (config_.index_interval_bytes + 1)) *
                 kOffsetEntryBytes <=
             config_.index_bytes_max;
}

Status SegmentRewrite::add(const kafka::BatchHeader& header, ByteView batch) {
  index_batch(segment_, header, sum_of(id_, batch), config_.index_interval_bytes);
  segment_.bytes += batch.size();
  segment_.end_offset = header.end_offset();
  buffer_.insert(buffer_.end(), batch.begin(), batch.end());
  return buffer_.size() < kBufferBytes ? Status() : write_buffer();
}

template <class Write>
Status SegmentRewrite::with_space(std::uint64_t bytes, Write write) const {
  if (!may_borrow_) return write();
  return write_with_reserve(files_, directory_of(segment_.files->directory), bytes, write);
}

Status SegmentRewrite::write_buffer() {
  return with_space(buffer_.size(), [this] { return try_write_buffer(); });
}

Status SegmentRewrite::try_write_buffer() {
  if (!log_) {
    ASSIGN_OR_RETURN(log_, files_.open(path(".log"), OpenMode::kCreateReadWrite));
    RETURN_IF_ERROR(log_->truncate(0));
  }
  const std::array<ByteView, 1> pieces{buffer_};
  RETURN_IF_ERROR(log_->write_at(written_, pieces));
  // Start write-back in small steps: a sync of a gigabyte would delay the syncs for producers.
  log_->start_write_back(written_, buffer_.size());
  written_ += buffer_.size();
  buffer_.clear();
  return {};
}

Status SegmentRewrite::save(std::string_view suffix,
                            const std::vector<std::uint8_t>& content) const {
  return with_space(content.size(), [&]() -> Status {
    ASSIGN_OR_RETURN(const auto file, files_.open(path(suffix), OpenMode::kCreateReadWrite));
    RETURN_IF_ERROR(file->truncate(0));
    const std::array<ByteView, 1> pieces{content};
    RETURN_IF_ERROR(file->write_at(0, pieces));
    return file->sync();
  });
}

Result<LogSegment> SegmentRewrite::finish(Offset end) {
  RETURN_IF_ERROR(write_buffer());
  RETURN_IF_ERROR(log_->sync());
  finish_time_index(segment_);
  RETURN_IF_ERROR(save(".sum", encode_sums(segment_.index->sums())));
  RETURN_IF_ERROR(save(".index", segment_.index->encode_offsets()));
  RETURN_IF_ERROR(save(".timeindex", segment_.index->encode_times()));
  RETURN_IF_ERROR(files_.sync_directory(segment_.files->directory));
  CHECK(segment_.end_offset == end);
  segment_.saved = true;
  return std::move(segment_);
}

void SegmentRewrite::discard() {
  for (const char* suffix : kSegmentSuffixes)
    static_cast<void>(remove_if_there(files_, path(suffix)));
}

}  // namespace millrace::storage
