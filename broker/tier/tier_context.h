#pragma once

#include "base/backoff.h"
#include "broker/partition/partition_host.h"
#include "broker/remote/tier_reader.h"
#include "broker/shard_context.h"
#include "broker/tier/shared_uploads.h"
#include "broker/tier/tier_requests.h"
#include "storage/tier/manifest.h"
#include "storage/tier/object_names.h"

namespace millrace::broker {

/// The most data objects of a node that are not committed yet.
inline constexpr std::size_t kUncommittedObjectsOfNodeMax = 256;

/// What the parts of a TierHost and a BackupHost share.
struct TierContext {
  ShardContext& shard;
  PartitionHost& partitions;
  Random random = Random(~shard.config.seed).fork();
  TierIo io{shard.output, shard.now};
  TierCache cache{io, shard.config.tier};
  TierReader reader{cache};
  TierRequests requests{shard, io};
  SharedUploads shared_uploads{io, shard.config.tier};
  Duration upload_interval{0};    // millrace.tier.upload.interval.ms
  std::int64_t sweep_rounds = 0;  // see BackupSchedule
  /// When that interval has last made a quiet partition upload. Others join it, so that they share
  /// objects from then on.
  std::optional<MonotonicTime> last_timed_upload{};
  /// Each running TierMerge holds a copy.
  std::shared_ptr<const bool> merge_turns = std::make_shared<const bool>(true);
  /// The store that the StoreCheck has read, or zero. It may not be the cluster's yet.
  Uuid readable_store{};
  std::optional<Error> store_error{};  // of its last attempt
  bool needs_store = false;            // a backup waits for it
  /// Held by the one large WholeCopy of the shard. Side by side, none might end before the floor
  /// passes it.
  std::weak_ptr<const bool> copy_turn{};

  [[nodiscard]] MonotonicTime now() const { return shard.now.mono; }
  [[nodiscard]] const Uuid& store() const { return image().tier_store(); }
  [[nodiscard]] bool can_use_store() const {
    return !readable_store.is_zero() && readable_store == store();
  }
  [[nodiscard]] const controller::MetadataImage& image() const { return shard.metadata.image(); }
  [[nodiscard]] bool has_shared_tiers() const {
    return image().version_level() >= controller::kSharedTierVersion;
  }
  [[nodiscard]] const controller::BackupStatus& backup_status() const {
    return image().backups().status();
  }
  [[nodiscard]] storage::ObjectNamer names(std::string prefix) {
    return {std::move(prefix), backup_status().round, random};
  }
};

/// Stores the pages and then the manifest. `done` gets the manifest back, without its requests.
void put_manifest(TierContext& context, const CallbackScope& scope,
                  storage::EncodedManifest manifest,
                  std::function<void(Result<storage::EncodedManifest>)> done);

/// The pause after a failure that the S3 client has not overcome. It doubles up to 30 s.
class TierBackoff {
 public:
  [[nodiscard]] bool is_over(const TierContext& context) const { return context.now() >= until_; }
  void on_failure(TierContext& context) {
    until_ = context.now() + backoff_.next_with_jitter(context.random);
  }
  void on_success() { backoff_.reset(); }

 private:
  Backoff backoff_{std::chrono::seconds(1), std::chrono::seconds(30)};
  MonotonicTime until_;
};

}  // namespace millrace::broker
