#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "storage/log/leader_epoch_cache.h"
#include "storage/write_op.h"

namespace millrace::storage {

/// The uploaded records of a partition form a tree (docs/formats/tier.md). The manifest lists pages
/// and footers, a page lists footers, and the footer of a data object lists its blocks.
enum class TierPart : std::uint8_t {
  kManifest = 0,
  kPage = 1,
  kFooter = 2,
  kBlock = 3,
  // Not parts of the tree:
  kBackup = 4,
  kOffsetList = 5,
  kDirectory = 6,  // of a shared object
  kTail = 7,       // only in names: the manifest of a controller::TierTail
};

/// Where one part of the tree is stored, and which records it covers.
struct TierEntry {
  TierPart kind = TierPart::kManifest;
  std::string name{};  // of the object
  std::uint64_t position = 0;
  std::uint32_t stored_bytes = 0;
  Offset begin{0};
  Offset end{0};
  std::uint64_t record_bytes = 0;  // of the batches, as clients get them
  TimestampMs max_timestamp = kNoTimestamp;
  /// For retention: records without a timestamp are as old as their upload.
  TimestampMs youngest_time = kNoTimestamp;
  /// Of a footer in a shared object: the size of its blocks, which precede it.
  std::uint32_t shared_bytes = 0;

  [[nodiscard]] bool is_shared() const { return shared_bytes > 0; }
  friend bool operator==(const TierEntry&, const TierEntry&) = default;
};

/// The state of a log at the end of its uploaded records, with which a replica can start there.
struct TierEndState {
  LeaderEpochCache epochs{};
  SharedBytes producer_snapshot{};
  /// The open transactions of these producers are aborted later in the log, and the others
  /// committed.
  std::vector<ProducerId> aborted_producers{};
  /// When the first record was uploaded, and how far the log was compacted then.
  TimestampMs copied_at = kNoTimestamp;
  CompactionMarks compaction{};
};

/// A manifest, a page or a footer. Invariant: there is an entry, and each begins where the previous
/// one ends.
struct TierIndex {
  std::vector<TierEntry> entries;
  TierEndState end_state{};  // only of a manifest

  /// The entries that have an offset at or above `offset`.
  [[nodiscard]] std::span<const TierEntry> entries_from(Offset offset) const;
  [[nodiscard]] std::uint64_t memory_bytes() const;
};

/// Returns an entry that covers all `entries`, without a place. Requires: there is one.
TierEntry summarize(TierPart kind, std::span<const TierEntry> entries);

}  // namespace millrace::storage
