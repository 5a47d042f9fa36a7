#pragma once

#include <optional>

#include "broker/tier/tier_context.h"

namespace millrace::broker {

/// Decides when a compacted log is uploaded again from its start, and collects the stored objects
/// until one commit replaces the tier. Compaction pauses meanwhile, so the copy has every tombstone
/// for the values in it. Owned by the PartitionUploader.
class WholeCopy {
 public:
  /// Both arguments outlive this object.
  WholeCopy(TierContext& context, LocalReplica& replica) : context_(context), replica_(replica) {}

  /// Begins a copy, or drops one that can no longer be committed; never both in one call.
  void advance();
  /// Compaction has run while nothing was uploaded, so the tier cannot simply be continued.
  [[nodiscard]] bool is_required() const;
  [[nodiscard]] bool is_running() const { return progress_.has_value(); }
  /// An index without entries, for a tier that begins now.
  [[nodiscard]] storage::TierIndex new_index() const;

  // These require is_running().
  [[nodiscard]] storage::TierIndex& index() { return progress_->index; }
  [[nodiscard]] std::int64_t round() const { return progress_->round; }
  [[nodiscard]] Offset next_offset() const;
  /// The copy can replace the tier once it has reached this offset.
  [[nodiscard]] Offset wanted_end() const;
  void on_committed();

 private:
  struct Progress {
    storage::TierIndex index;
    Uuid store;
    std::int64_t round = 0;
    CallbackScope turn{};
  };

  [[nodiscard]] const storage::CompactionMarks& marks() const {
    return replica_.log->compactor().state().marks;
  }
  [[nodiscard]] bool is_possible() const {
    return replica_.log->config().tier.uploads() && !replica_.has_remote_records();
  }
  [[nodiscard]] bool is_worthwhile() const;
  void maybe_begin();

  TierContext& context_;
  LocalReplica& replica_;
  std::optional<Progress> progress_;
  bool was_too_slow_ = false;
};

}  // namespace millrace::broker
