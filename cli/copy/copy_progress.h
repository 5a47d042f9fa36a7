#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/ids.h"

namespace millrace::cli {

/// What the first run of a copy has fixed for the later ones.
struct CopyPlan {
  std::string identity{};              // CopyIdentity::hash
  std::optional<TimestampMs> until{};  // which a relative time would not repeat
  std::int32_t partition_count = 0;  // of the source; later partitions are copied from their start
  std::optional<TimestampMs> since{};  // see ReadLimit
};

/// How far a copy has come in one partition of its source. It is stored as a committed offset of a
/// group, in the transaction that writes the records: docs/formats/topic_copy.md.
///
/// Dead letters whose origin topic cannot be written stay behind, while the others go on. So each
/// such origin has a position of its own, from which the next run tries again.
class CopyProgress {
 public:
  /// Kafka's default of offset.metadata.max.bytes.
  static constexpr std::size_t kMetadataBytesMax = 4096;

  CopyProgress() = default;
  /// Nothing if no copy has written this metadata.
  static std::optional<CopyProgress> parse(std::int64_t offset, const std::string& metadata);
  [[nodiscard]] std::string metadata() const;

  [[nodiscard]] std::int64_t position() const { return position_; }
  /// Where a run begins to read.
  [[nodiscard]] std::int64_t first_pending() const;
  /// `origin` is empty for a record that is not a dead letter.
  [[nodiscard]] bool is_pending(std::int64_t offset, const std::string& origin) const;

  /// The origin stays blocked for the rest of this run.
  void on_blocked(std::int64_t offset, const std::string& origin);
  /// All pending records below `end` were sent, skipped or blocked.
  void on_read(std::int64_t end);

  CopyPlan plan;
  /// Records were deleted before they were read, and no complete run has reported that yet.
  bool has_gap = false;

 private:
  std::int64_t position_ = 0;
  std::map<std::string, std::int64_t> behind_;  // by origin; each below position_
  std::set<std::string> blocked_;
};

}  // namespace millrace::cli
