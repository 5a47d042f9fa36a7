#pragma once

#include <vector>

#include "broker/tier/tier_context.h"
#include "broker/tier/tier_merge.h"
#include "broker/tier/whole_copy.h"
#include "storage/tier/data_object.h"
#include "storage/tier/manifest.h"

namespace millrace::broker {

/// Uploads the records of one partition, on top of one manifest after the other. Data objects are
/// built one at a time and stored in parallel. A manifest then lists those that are stored without
/// a gap. A few records go into a shared object instead, together with their manifest. Owned by the
/// LeaderTier.
///
/// After a failure it starts again at the committed end, and what it has stored stays unused.
class PartitionUploader {
 public:
  /// `replica` outlives the uploader, and has a tier.
  PartitionUploader(TierContext& context, LocalReplica& replica)
      : context_(context), replica_(replica) {}

  /// Follows the committed tier, and writes a manifest if one is due. To be called before the other
  /// functions.
  void advance();
  [[nodiscard]] bool is_due() const { return wants_to_upload() || wants_to_merge(); }
  /// Requires: is_due(), and the node has memory for uploads.
  void upload_next();
  /// The tier with the manifest that is stored, but not committed yet.
  [[nodiscard]] const std::optional<controller::TierState>& uncommitted() const {
    return pipeline_.uncommitted;
  }

  /// The size of the records that it adds.
  [[nodiscard]] std::uint64_t uncommitted_bytes() const;
  [[nodiscard]] TierMerge& merge() { return merge_; }

  /// See TierCommit::oldest_round.
  [[nodiscard]] std::int64_t oldest_round() const {
    return pipeline_.round.value_or(context_.backup_status().round);
  }

 private:
  struct Upload {
    storage::TierEntry entry;
    storage::TierEndState end_state;
    MemoryCharge charge;
    std::int64_t round = 0;
    bool is_stored = false;
  };
  struct Pipeline {
    std::string base_manifest{};
    Offset base_end = kNoOffset;
    std::vector<Upload> uploads{};
    std::optional<std::int64_t> building_round{};  // set while an object is being built
    bool has_manifest = false;                     // that is being stored, or is `uncommitted`
    std::optional<controller::TierState> uncommitted{};
    Uuid store{};
    std::optional<std::int64_t> round{};  // of the oldest object
    bool extends_copy = false;            // and not the tier
    CallbackScope scope{};
  };

  [[nodiscard]] const controller::TierState& state() const { return *replica_.tier.state; }
  [[nodiscard]] Offset next_offset() const;
  [[nodiscard]] Offset upload_limit() const;
  [[nodiscard]] storage::ObjectNamer names();
  [[nodiscard]] bool wants_to_upload() const;
  [[nodiscard]] bool wants_to_merge() const;
  [[nodiscard]] bool is_quiet() const;
  [[nodiscard]] Duration interval() const;
  [[nodiscard]] bool has_waited() const;

  void advance_whole_copy();
  void reset_pipeline();
  void follow_committed_state();
  void follow_emptied_tier();
  std::optional<storage::TierIndex> base_index();
  void build_object(storage::UploadPlan plan);
  void share(storage::UploadPlan plan, storage::TierIndex base);
  void on_shared(storage::SharedManifest manifest, std::int64_t round);
  void on_build_failed(const std::vector<storage::ReadPlan>& reads, const Error& error);
  void put_object(storage::DataObject object, std::int64_t round, MemoryCharge charge);
  void write_manifest();
  void on_manifest_stored(const storage::TierEntry& entry, storage::TierIndex index);
  void on_failure(const Error& error);

  TierContext& context_;
  LocalReplica& replica_;
  Pipeline pipeline_;
  WholeCopy copy_{context_, replica_};
  TierMerge merge_{context_, replica_};
  TierBackoff backoff_;
  std::optional<MonotonicTime> waiting_since_;  // of the records from next_offset() on
  Offset seen_request_{0};                      // see BackupStatus::uploads_requested
  Offset requested_end_{0};                     // the high watermark at that time
};

}  // namespace millrace::broker
