#pragma once

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/reused_vector.h"
#include "storage/segment/log_segment.h"
#include "storage/write_op.h"

namespace millrace::storage {

/// The operations that a Log and its parts have for the directory's writer, in order, and the
/// generation in which they make them (see LogRef). Owner: the Log.
class WriteQueue {
 public:
  explicit WriteQueue(const TopicPartitionId& id) : ref_{id} {}

  [[nodiscard]] const LogRef& ref() const { return ref_; }
  [[nodiscard]] bool empty() const { return ops_.empty(); }

  void add(WriteOp&& op) {
    if (ops_.empty()) ops_.reserve(kUsualOps);
    ops_.push_back(std::move(op));
  }
  void replace_file(std::string path, std::string_view text) {
    add(ReplaceFileOp{ref_, std::move(path), {text.begin(), text.end()}});
  }
  void save_indexes(const LogSegment& segment, SealSegmentOp::Waiter waiter) {
    add(SealSegmentOp{ref_, segment.files, segment.bytes, segment.index->encode_offsets(),
                      segment.index->encode_times(), waiter, segment.index->is_tail(),
                      segment.bytes - segment.saved_bytes});
  }
  void delete_files(std::vector<std::string> paths, Offset log_start) {
    if (!paths.empty()) add(DeleteSegmentsOp{ref_, {}, log_start, std::move(paths)});
  }
  void move_to(std::vector<WriteOp>& ops) {
    std::ranges::move(ops_, std::back_inserter(ops));
    clear_keeping(ops_, kUsualOps);
  }

  void begin_generation() { ++ref_.generation; }
  /// Begins a generation, and drops the operations that the writer would drop.
  void on_write_failed() {
    begin_generation();
    std::erase_if(ops_, [](const WriteOp& op) { return !survives_failure(op); });
  }

 private:
  static constexpr std::size_t kUsualOps = 2;  // an append, and the high watermark

  LogRef ref_;
  std::vector<WriteOp> ops_;
};

}  // namespace millrace::storage
