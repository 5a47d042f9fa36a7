#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "controller/metadata/shared_set.h"
#include "controller/metadata/subjects/kinds.h"

namespace millrace::controller {

inline constexpr std::int16_t kTierVersion = 5;
/// Shared objects, tails, and the reset of a store.
inline constexpr std::int16_t kSharedTierVersion = 6;
inline constexpr const char* kRemoteStorageEnable = "remote.storage.enable";
inline constexpr std::size_t kManifestNameBytesMax = 256;
inline constexpr std::size_t kTierCommitsMax = 1000;  // in one command

/// A manifest that continues a tier up to the high watermark, as if the open transactions were
/// aborted. It is right only if the topic is deleted, so only the restore of a deletion reads it.
struct TierTail {
  Offset end;
  LeaderEpoch last_epoch;
  std::string manifest;
  std::uint32_t manifest_bytes = 0;
  friend bool operator==(const TierTail&, const TierTail&) = default;
};

/// The records of a partition that are in the bucket (docs/decisions/0040-tiered-storage.md).
struct TierState {
  /// The metadata offset of the commit that has made this state.
  Offset version = kNoOffset;
  /// The log start offset that clients see, on every replica.
  Offset start{0};
  Offset lowest_fetch_offset{0};  // see Log::lowest_fetch_offset()
  Offset end{0};
  // These are set unless the tier is empty:
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the last record
  std::string manifest{};
  std::uint32_t manifest_bytes = 0;
  /// Replicas may lack uploaded records. It stays set until the tier is empty.
  bool is_trimmed = false;
  // From kSharedTierVersion on:
  std::uint32_t manifest_position = 0;  // in a shared object
  std::uint64_t record_bytes = 0;       // of the objects from `start` on, before their compression
  /// No record is younger. Retention uses it while the manifest cannot be read.
  TimestampMs youngest_time = kNoTimestamp;
  std::optional<TierTail> tail{};

  [[nodiscard]] bool is_empty() const { return start == end; }
  [[nodiscard]] bool is_valid() const {
    return Offset(0) <= lowest_fetch_offset && lowest_fetch_offset <= start && start <= end &&
           manifest.empty() == is_empty() && (manifest_bytes == 0) == is_empty() &&
           manifest.size() <= kManifestNameBytesMax &&
           (!tail || (tail->end > end && tail->manifest_bytes > 0 && !tail->manifest.empty() &&
                      tail->manifest.size() <= kManifestNameBytesMax));
  }
  /// The lowest millrace.version that knows everything in the state.
  [[nodiscard]] std::int16_t required_version() const {
    const bool is_new =
        manifest_position > 0 || record_bytes > 0 || youngest_time != kNoTimestamp || tail;
    return is_new ? kSharedTierVersion : kTierVersion;
  }
  /// Returns the state with the tail's manifest in place of its own. Requires: there is a tail.
  [[nodiscard]] TierState with_tail() const {
    return {version,          start,          lowest_fetch_offset,  tail->end,
            tail->last_epoch, tail->manifest, tail->manifest_bytes, is_trimmed};
  }
  friend bool operator==(const TierState&, const TierState&) = default;
};

using TierStates = SharedMap<TopicPartitionId, TierState>;

/// Names the folder of this cluster in the bucket. A cluster id may have been copied from an
/// example.
struct TierStoreRecord {
  Uuid id;  // zero: the cluster leaves its store
  static const RecordKind<TierStoreRecord> kKind;
  friend bool operator==(const TierStoreRecord&, const TierStoreRecord&) = default;
};

/// Replaces the tier of a partition, or removes it if `state` is not set.
struct TierRecord {
  TopicPartitionId id;
  std::optional<TierState> state;
  static const RecordKind<TierRecord> kKind;
  friend bool operator==(const TierRecord&, const TierRecord&) = default;
};

struct TierCommit {
  TierRecord record;  // the controller sets the version
  LeaderEpoch leader_epoch;
  Offset replaced_version = kNoOffset;  // kNoOffset if the partition has no tier yet
  std::int64_t oldest_round = 0;        // of the new objects; see BackupStatus::floor
  friend bool operator==(const TierCommit&, const TierCommit&) = default;
};

/// A leader commits uploads and log start offsets. The controller skips outdated items, and the
/// leader learns the outcome from the image.
struct CommitTiers {
  NodeId broker;
  Uuid store;  // that the broker has read, or zero; the first becomes the cluster's
  std::vector<TierCommit> commits;
  static const CommandKind<CommitTiers> kKind;
  friend bool operator==(const CommitTiers&, const CommitTiers&) = default;
};

struct TiersImage {
  using Records = TypeList<TierStoreRecord, TierRecord>;
  using Commands = TypeList<CommitTiers>;

  /// Zero until a node has written to the bucket, and just after the cluster has left a store.
  Uuid store;
  std::shared_ptr<const TierStates> states = std::make_shared<const TierStates>();
};

/// For the deletion of a topic.
void remove_tiers_of(const Topic& topic, ImageChange& change);
void snapshot_tiers_of(const MetadataImage& image, const Topic& topic, SnapshotRecords& out);

}  // namespace millrace::controller
