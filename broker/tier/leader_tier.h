#pragma once

#include "broker/tier/deletion_tail.h"
#include "broker/tier/partition_uploader.h"
#include "broker/tier/tier_repair.h"

namespace millrace::broker {

/// Decides the next TierState of a partition, in one leader epoch. Owned by the TierHost.
class LeaderTier {
 public:
  /// Requires: `partition` leads.
  LeaderTier(TierContext& context, Partition& partition)
      : context_(context),
        partition_(partition),
        replica_(partition.replica()),
        epoch_(replica_.leadership.leader_epoch) {}

  [[nodiscard]] LeaderEpoch epoch() const { return epoch_; }
  /// To be called before the other functions.
  void advance(bool can_use_store);
  [[nodiscard]] bool has_due_upload() const;
  /// Requires: has_due_upload(), and the node has memory for uploads.
  void start_upload();
  /// Returns nothing if the committed state is the wanted one.
  [[nodiscard]] std::optional<controller::TierCommit> wanted_commit() const;

 private:
  void maybe_summarize();
  [[nodiscard]] std::optional<controller::TierState> wanted_state() const;
  [[nodiscard]] bool is_tier_unneeded() const;
  [[nodiscard]] std::uint64_t record_bytes_from(Offset start) const;

  TierContext& context_;
  Partition& partition_;
  LocalReplica& replica_;
  const LeaderEpoch epoch_;
  std::optional<PartitionUploader> uploader_;
  DeletionTail tail_{context_, replica_};
  std::unique_ptr<TierRepair> repair_;
  std::optional<controller::TierState> repaired_;
  Offset summarized_version_ = kNoOffset;
  MonotonicTime last_enabled_ = context_.now();
};

}  // namespace millrace::broker
