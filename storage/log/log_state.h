#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/compaction/compaction_state.h"
#include "storage/log/leader_epoch_cache.h"
#include "storage/log/log_config.h"
#include "storage/producer_state.h"
#include "storage/scrub_progress.h"
#include "storage/segment/log_segment.h"

namespace millrace::storage {

/// Acknowledged bytes of a log that fail their checks. The file is kept as it is; the log serves
/// the records below, and refuses appends.
struct LogCorruption {
  std::string file;
  std::uint64_t position = 0;
  Offset first_offset;  // nothing from here on is served
  std::string what;
  Offset segment_base;  // of the file's segment
  Offset acked_end;
  std::vector<std::shared_ptr<SegmentFiles>> behind{};  // the later segments, sorted
};

/// What recovery has found, or what a new log begins with.
struct LogState {
  TopicPartitionId id;
  std::string directory;
  std::vector<LogSegment> segments;  // sorted; the last is active and has an index
  Offset log_start;
  LeaderEpochCache epochs;
  ProducerState producers{1};
  std::vector<Offset> snapshots;  // of producers; sorted
  std::optional<LogCorruption> corruption;
  /// From the checkpoint file, within [log_start, log_end]; log_start if the file has none.
  Offset high_watermark;
  CompactionState compaction{};
  ScrubProgress scrub{};
};

/// The state of an open log that its parts read. Only the Log changes it.
struct LogContext {
  std::string directory;
  LogConfig config;
  Offset log_start;
  std::optional<LogCorruption> corruption;
  std::optional<Error> refusal{};  // of appends: the disk is full, or the directory is fenced
  bool is_truncating = false;      // a truncation or restart is not durable yet

  [[nodiscard]] bool is_writable() const { return !corruption && !refusal && !is_truncating; }
};

}  // namespace millrace::storage
