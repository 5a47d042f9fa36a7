#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "base/result.h"
#include "storage/segment/read_plan.h"

/// Scrubbing reads a log from the device with the checks of every read, to find corruption before a
/// consumer needs the records. Like any read it has two steps: ScrubPass plans on the log's loop,
/// and scrub() does the blocking I/O on any thread.
namespace millrace::storage {

class Log;

/// The bytes that one step reads, unless a single batch is larger.
inline constexpr std::size_t kScrubStepBytes = 1 << 20;

struct ScrubPlan {
  ReadPlan read;
  /// The segment's checksums are in its files, which are then checked too, even if the log has them
  /// in memory. `read.index` is null, or the index that an earlier step has loaded.
  bool is_saved = false;
};

struct ScrubStep {
  Offset next;
  std::uint64_t bytes = 0;                    // that were read
  std::shared_ptr<const SegmentIndex> index;  // of a saved segment, for its next step
};

/// Blocks. Errors: those of read_now(). They mean nothing if the plan is outdated.
Result<ScrubStep> scrub(FileSystem& files, const ScrubPlan& plan);

/// One pass over the offsets [from, end) of one log. Lives on the log's loop.
class ScrubPass {
 public:
  ScrubPass(Offset from, Offset end) : next_(from), end_(end) {}

  [[nodiscard]] bool is_done(const Log& log) const;
  /// Returns nothing while the log truncates or replaces files. Requires: !is_done().
  std::optional<ScrubPlan> plan(Log& log) const;
  /// Whether the planned segment's files may have been replaced or removed since the plan was made.
  [[nodiscard]] static bool is_outdated(const Log& log, const ScrubPlan& plan);
  /// Requires: !is_outdated().
  void on_step(const ScrubPlan& plan, ScrubStep step);

  [[nodiscard]] Offset next() const { return next_; }

 private:
  Offset next_;
  Offset end_;
  // Of the last step:
  std::weak_ptr<SegmentFiles> files_;
  std::uint32_t generation_ = 0;
  std::shared_ptr<const SegmentIndex> index_;
  std::uint64_t index_end_ = 0;  // the bytes of the segment that it covers
};

}  // namespace millrace::storage
