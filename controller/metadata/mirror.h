#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "controller/metadata/acl.h"

/// Mirrors as the metadata holds them. A mirror copies topics from another cluster, its source, at
/// the same offsets. The address and the credentials of the source are not part of the metadata.
/// The numbers of the enums are stored in the metadata log.
namespace millrace::controller {

/// From this millrace.version on there are mirrors.
inline constexpr std::int16_t kMirrorsVersion = 4;
inline constexpr std::size_t kMirrorsMax = 32;
inline constexpr std::size_t kMirrorNameBytesMax = 64;

/// Whether a topic setting describes the cluster that holds the topic. All other settings follow
/// the source until the topic is promoted.
bool is_setting_of_site(std::string_view name);

/// What the operator wants a mirror to copy. The patterns are RE2 expressions for whole names.
struct MirrorSpec {
  std::vector<std::string> topics;
  std::vector<std::string> excluded_topics{};
  std::vector<std::string> groups{};
  bool copies_acls = false;
  std::int64_t max_bytes_per_second = 0;  // for each node; 0: no limit

  friend bool operator==(const MirrorSpec&, const MirrorSpec&) = default;
};

struct Mirror {
  std::string source_cluster_id;
  MirrorSpec spec;
  bool is_paused = false;
  bool are_acls_paused = false;
  /// The ACLs that this mirror has created, sorted. It removes no others.
  std::vector<Acl> copied_acls{};

  friend bool operator==(const Mirror&, const Mirror&) = default;
};

enum class MirrorState : std::uint8_t {
  kCopying = 0,
  kPromoting = 1,  // the leaders prove that their partitions are complete, and seal them
  kForcing = 2,    // the leaders abort open transactions, and seal their partitions as they are
  kPromoted = 3,   // an ordinary topic
  kFailed = 4,     // the source has another history; nothing more is copied
};
/// Returns "copying", "promoting" and so on.
std::string_view name_of(MirrorState state);

struct MirroredPartition {
  /// The leader epoch in which the leader has stopped copying for the current promotion, and the
  /// end of the copies. The abort markers of a forced promotion follow that offset.
  LeaderEpoch sealed_epoch = kNoLeaderEpoch;
  Offset sealed_end = kNoOffset;
  /// The partition had all records of the source at this time or later. At first, its creation.
  TimestampMs caught_up_at = kNoTimestamp;
  /// The source has compacted records while this partition was more than delete.retention.ms
  /// behind.
  bool may_lack_tombstones = false;

  friend bool operator==(const MirroredPartition&, const MirroredPartition&) = default;
};

/// The state of a topic that a mirror has created. It outlives the mirror, because the partitions
/// have to know which of their batches are copies.
struct MirroredTopic {
  std::string mirror;  // empty once the mirror is deleted
  TopicId source_id;   // zero if the source has no topic ids
  MirrorState state = MirrorState::kCopying;
  /// The metadata offset of the latest command to promote the topic. The topics of one command
  /// become writable together.
  Offset attempt = kNoOffset;
  bool accepts_loss = false;  // that command overrides may_lack_tombstones
  std::string reason{};       // why the topic has failed, or its last promotion was cancelled
  std::vector<MirroredPartition> partitions{};  // all but those added after the promotion

  [[nodiscard]] bool is_read_only() const { return state != MirrorState::kPromoted; }
  /// Whether leaders fetch records, and partitions and settings follow the source.
  [[nodiscard]] bool follows_source() const {
    return state == MirrorState::kCopying || state == MirrorState::kPromoting;
  }
  friend bool operator==(const MirroredTopic&, const MirroredTopic&) = default;
};

/// The name of a mirror is also the name of a file on every node. Errors: kInvalidRequest.
Status check_mirror_name(std::string_view name);
/// Errors: kUnsupportedVersion if `version_level`, the cluster's millrace.version, is too low.
Status check_mirrors_version(std::int16_t version_level);

}  // namespace millrace::controller
