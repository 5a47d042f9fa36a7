#pragma once

#include "broker/tier/tier_context.h"
#include "storage/tier/merged_object.h"

namespace millrace::broker {

/// A manifest with so many adjoining entries in shared objects has them merged at once.
inline constexpr std::size_t kSharedEntriesMax = 64;

/// Copies records within the bucket, so that old objects can be swept: those of a partition in
/// shared objects into one of its own, and those above the log start offset out of an object that
/// also has deleted ones. The PartitionUploader, its owner, puts the new object into a manifest.
class TierMerge {
 public:
  /// Both arguments outlive this object.
  TierMerge(TierContext& context, const LocalReplica& replica)
      : context_(context), replica_(replica) {}

  /// Takes TierReader::live_entries() of the current state.
  void on_entries(std::span<const storage::TierEntry> entries);
  /// Drops a merge that can no longer be committed.
  void advance();
  [[nodiscard]] bool is_due() const;
  /// Requires: is_due(), and the node has memory for uploads.
  void start();

  [[nodiscard]] bool is_stored() const { return progress_ && progress_->merged; }
  /// Requires: is_stored().
  [[nodiscard]] std::int64_t round() const { return progress_->round; }
  /// Replaces the merged entries in `index`, which is the current manifest, and ends the merge.
  /// Returns false if the manifest no longer has them. Requires: is_stored(). Errors: those of the
  /// TierCache.
  Result<bool> apply_to(storage::TierIndex& index);

 private:
  struct Choice {
    std::span<const storage::TierEntry> footers;
    std::int64_t due_round = 0;
  };
  struct Progress {
    storage::MergePlan plan;
    Uuid store;
    std::int64_t round = 0;
    std::shared_ptr<const bool> turn;
    std::shared_ptr<MemoryCharge> charge;
    std::size_t requested = 0;
    std::size_t received = 0;
    std::optional<storage::TierEntry> merged{};
    CallbackScope scope{};
  };

  [[nodiscard]] std::int64_t period_rounds() const;
  [[nodiscard]] std::int64_t due_round_of(const storage::TierEntry& footer) const;
  [[nodiscard]] std::optional<Choice> choose(std::span<const storage::TierEntry> entries) const;
  void request_records();
  void build();
  void put(storage::DataObject object);
  void on_failure(const Error& error);

  TierContext& context_;
  const LocalReplica& replica_;
  Offset version_ = kNoOffset;  // of the state that due_round_ is for
  std::optional<std::int64_t> due_round_;
  std::int64_t retry_round_ = 0;
  std::int64_t next_truncation_round_ = 0;
  std::optional<Progress> progress_;
};

}  // namespace millrace::broker
