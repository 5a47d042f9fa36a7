#pragma once

#include <vector>

#include "broker/tier/tier_context.h"
#include "storage/tier/data_object.h"
#include "storage/tier/manifest.h"

namespace millrace::broker {

/// Uploads the records of one partition, on top of one manifest after the other. Data objects are
/// built one at a time and stored in parallel. A manifest then lists those that are stored without
/// a gap. Owned by the LeaderTier.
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
  [[nodiscard]] bool wants_to_upload() const;
  /// Requires: wants_to_upload(), and the node has memory for uploads.
  void upload_next();
  /// The tier with the manifest that is stored, but not committed yet.
  [[nodiscard]] const std::optional<controller::TierState>& uncommitted() const {
    return pipeline_.uncommitted;
  }

 private:
  struct Upload {
    storage::TierEntry entry;
    storage::TierEndState end_state;
    MemoryCharge charge;
    bool is_stored = false;
  };
  struct Pipeline {
    std::string base_manifest{};
    Offset base_end = kNoOffset;
    std::vector<Upload> uploads{};
    bool is_building = false;
    bool has_manifest = false;  // that is being stored, or is `uncommitted`
    std::optional<controller::TierState> uncommitted{};
    CallbackScope scope{};
  };

  [[nodiscard]] const controller::TierState& state() const { return *replica_.tier.state; }
  [[nodiscard]] Offset next_offset() const {
    return pipeline_.uploads.empty() ? pipeline_.base_end : pipeline_.uploads.back().entry.end;
  }
  [[nodiscard]] Offset upload_limit() const;
  [[nodiscard]] std::string prefix() const;
  void follow_committed_state();
  std::optional<storage::TierIndex> base_index();
  void on_build_failed(const std::vector<storage::ReadPlan>& reads, const Error& error);
  void put_object(storage::DataObject object, MemoryCharge charge);
  void write_manifest();
  void put_manifest(storage::EncodedManifest manifest, std::size_t next);
  void on_failure(const Error& error);

  TierContext& context_;
  LocalReplica& replica_;
  Pipeline pipeline_;
  TierBackoff backoff_;
  std::optional<MonotonicTime> waiting_since_;  // of the records from next_offset() on
};

}  // namespace millrace::broker
