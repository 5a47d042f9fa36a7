#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/clock.h"
#include "controller/metadata/mirror.h"

/// The state of mirrors on one shard, for DescribeMirrors and for metrics.
namespace millrace::broker {

/// A mirrored partition that the shard leads.
struct CopyStats {
  std::string topic;
  PartitionIndex partition;
  controller::MirrorState state = controller::MirrorState::kCopying;
  Offset copied_end = kNoOffset;  // the high watermark; after the promotion, the end of the copies
  Offset source_end = kNoOffset;  // as last seen; kNoOffset if this leader has never seen it
  /// The offsets that the source has and the copy lacks; -1 if unknown. After the promotion these
  /// will never be copied.
  std::int64_t lag = -1;
  std::int64_t behind_ms = 0;     // since the partition last had all records of the source
  double copied_per_second = 0;   // offsets
  double written_per_second = 0;  // offsets, at the source
  std::vector<ProducerId> open_transactions{};
  std::string problem{};    // why nothing is being copied
  std::string waits_for{};  // why a promotion has not sealed the partition yet
  Offset source_start = kNoOffset;
};

/// A later state hides an earlier one.
enum class GroupCopyState : std::int8_t {
  kEqual,
  kActive,      // the group has members or an open transaction at the source
  kBehind,      // an offset at the source is beyond the copied records
  kIncomplete,  // the group needs a topic that no mirror copies
  kMoved,       // the group has members or commits here
  kDiverged,    // the group has commits here, and has gone on at the source
  kError,
};

/// A group that the node coordinates, as the last round of copying has found it.
struct GroupCopyStats {
  std::string id;
  GroupCopyState state = GroupCopyState::kEqual;
  std::string detail{};
  std::vector<std::string> missing_topics{};

  void raise_state(GroupCopyState to, std::string why);
};

struct MirrorStats {
  std::string name;
  bool is_paused = false;
  std::vector<CopyStats> partitions{};
  std::uint64_t copied_bytes = 0;
  std::uint64_t skipped_offsets = 0;    // that the source deleted before they were copied
  std::vector<std::string> problems{};  // with topics, settings, ACLs and groups
  std::vector<std::string> warnings{};  // they stop nothing
  std::vector<GroupCopyStats> groups{};
  /// The end of the metadata when the round that found `groups` began; kNoOffset unless that round
  /// has seen all groups.
  Offset groups_metadata_end = kNoOffset;
};

/// Adds a problem or a warning, unless the list has it already or has kMirrorProblemsMax entries.
void add_finding(std::vector<std::string>& findings, const std::string& text);

}  // namespace millrace::broker
