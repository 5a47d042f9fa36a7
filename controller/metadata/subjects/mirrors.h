#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/settings/settings.h"
#include "controller/metadata/mirror.h"
#include "controller/metadata/subjects/kinds.h"

/// The records and commands of mirrors.
namespace millrace::controller {

/// Creates or replaces a mirror, or deletes it if `mirror` is not set.
struct MirrorRecord {
  std::string name;
  std::optional<Mirror> mirror;

  static const RecordKind<MirrorRecord> kKind;
  friend bool operator==(const MirrorRecord&, const MirrorRecord&) = default;
};
/// Replaces the mirror state of a topic.
struct MirroredTopicRecord {
  TopicId id;
  MirroredTopic state;

  static const RecordKind<MirroredTopicRecord, Topic> kKind;
  friend bool operator==(const MirroredTopicRecord&, const MirroredTopicRecord&) = default;
};

/// A change that an operator requests.
struct AlterMirror {
  /// The numbers are also those of the AlterMirror API.
  enum class Action : std::uint8_t {
    kCreate = 1,
    kUpdate = 2,  // replaces the MirrorSpec
    kPause = 3,   // also cancels the promotions that are not forced
    kResume = 4,
    kPauseAcls = 5,
    kResumeAcls = 6,
    kPromote = 7,
    kForcePromotion = 8,
    kCancelPromotion = 9,
    kDelete = 10,
  };
  std::string name;
  Action action = Action::kCreate;
  std::string source_cluster_id{};    // for kCreate
  MirrorSpec spec{};                  // for kCreate and kUpdate
  std::vector<std::string> topics{};  // of a promotion; empty: all topics of the mirror
  bool accepts_loss = false;          // for kPromote

  static const CommandKind<AlterMirror> kKind;
  friend bool operator==(const AlterMirror&, const AlterMirror&) = default;
};

/// A topic as the source has it.
struct SourceTopic {
  std::string name;
  TopicId id;  // zero if the source has no topic ids
  std::int32_t partitions = 0;
  SettingMap configs{};  // values that the copy has to have

  friend bool operator==(const SourceTopic&, const SourceTopic&) = default;
};
/// Why a mirror does not copy a topic whose name is taken.
inline constexpr const char* kTopicExistsHere =
    "a topic of that name exists here; delete it, or leave it out with --exclude-topics";

/// Creates and updates the copies of `topics`, and makes the copied ACLs equal to `acls`. The
/// result has one item for each topic, and one for each ACL that cannot be copied.
struct SyncMirror {
  std::string name;
  TimestampMs now;  // see MirroredPartition::caught_up_at
  std::vector<SourceTopic> topics;
  std::optional<std::vector<Acl>> acls{};

  static const CommandKind<SyncMirror> kKind;
  friend bool operator==(const SyncMirror&, const SyncMirror&) = default;
};

/// What the leader of a mirrored partition has found. The controller ignores the report of an
/// earlier leader epoch, and leaders repeat a report until the metadata shows its effect.
struct MirrorReport {
  enum class Kind : std::uint8_t {
    kProgress = 0,    // only `caught_up_at` and `may_lack_tombstones`, which all reports have
    kSealed = 1,      // the leader has stopped copying at `end` for `attempt`
    kSourceGrew = 2,  // the source has taken writes during `attempt`
    kFailed = 3,
  };
  TopicPartitionId id;
  LeaderEpoch leader_epoch;
  Kind kind = Kind::kProgress;
  Offset attempt = kNoOffset;
  Offset end = kNoOffset;
  TimestampMs caught_up_at = kNoTimestamp;
  bool may_lack_tombstones = false;
  std::string reason{};  // of kSourceGrew and kFailed

  friend bool operator==(const MirrorReport&, const MirrorReport&) = default;
};
struct ReportMirroredPartitions {
  std::vector<MirrorReport> reports;

  static const CommandKind<ReportMirroredPartitions> kKind;
  friend bool operator==(const ReportMirroredPartitions&,
                         const ReportMirroredPartitions&) = default;
};

using Mirrors = std::map<std::string, Mirror>;  // by name

struct MirrorsImage {
  using Records = TypeList<MirrorRecord, MirroredTopicRecord>;
  using Commands = TypeList<AlterMirror, SyncMirror, ReportMirroredPartitions>;

  /// Never null. Another pointer means that a mirror has changed.
  std::shared_ptr<const Mirrors> mirrors = std::make_shared<const Mirrors>();
};

}  // namespace millrace::controller
