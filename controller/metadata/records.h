#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "controller/metadata/small_list.h"
#include "controller/metadata/subjects/subjects.h"

/// What the metadata log says: facts, decided already. Formats: docs/formats/metadata.md.
///
/// `since` is the metadata offset at which it happened. In the log that is the offset of the entry
/// and it is not set; a snapshot sets it, because there the entry is gone.
namespace millrace::controller {

struct Endpoint {
  std::string listener;  // name in the listener map
  std::string host;
  std::uint16_t port = 0;

  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

/// Levels of millrace.version, both included: what a program can take part in.
struct VersionRange {
  std::int16_t min = 1;
  std::int16_t max = 1;

  [[nodiscard]] bool contains(std::int16_t level) const { return min <= level && level <= max; }
  friend bool operator==(const VersionRange&, const VersionRange&) = default;
};

/// What this program can take part in.
inline constexpr VersionRange kOwnVersions{1, 6};

/// The state of one partition that all agree on. As many replicas as people use need no memory
/// beside it.
struct Partition {
  SmallList<NodeId, 4> replicas;  // the first is preferred
  /// In sync: each holds every record that was acknowledged.
  SmallList<NodeId, 4> isr;
  NodeId leader = kNoNode;
  LeaderEpoch leader_epoch{0};
  PartitionEpoch partition_epoch{0};
  SmallList<DirectoryId, 3> directories;  // one for each replica
  /// Eligible leader replicas (KIP-966), in none of `isr`: each holds every committed record too,
  /// because none was committed since the ISR fell below `min_isr`. Empty while it has as many.
  SmallList<NodeId, 4> elr = {};
  /// The min.insync.replicas in force, at most the number of replicas: the high watermark moves
  /// only while the ISR has as many members. Nodes read the setting here and nowhere else.
  std::int32_t min_isr = 1;
  /// While the partition moves to other replicas, which of `replicas` are new and which will go:
  /// bit i is the replica at place i. See reassignment.h.
  std::uint16_t adding = 0;
  std::uint16_t removing = 0;
  /// The bytes per second that a node may send, or receive, for the new replicas; 0: no limit.
  std::int64_t throttle = 0;

  friend bool operator==(const Partition&, const Partition&) = default;
};

struct ClusterRecord {
  Uuid cluster_id;
  std::string text{};  // see ClusterId
  friend bool operator==(const ClusterRecord&, const ClusterRecord&) = default;
};
struct TopicRecord {
  TopicId id;
  std::string name;
  std::optional<Offset> since = std::nullopt;
  friend bool operator==(const TopicRecord&, const TopicRecord&) = default;
};
/// The state of a partition, new or changed.
struct PartitionRecord {
  TopicPartitionId id;
  Partition state;
  std::optional<Offset> since = std::nullopt;  // of a new one
  friend bool operator==(const PartitionRecord&, const PartitionRecord&) = default;
};
/// Who leads a partition from here on, and who is in sync with it.
struct Leadership {
  PartitionIndex partition;
  NodeId leader = kNoNode;
  SmallList<NodeId, 4> isr;
  friend bool operator==(const Leadership&, const Leadership&) = default;
};
/// Changes of partitions of one topic that are there: what elections and changes of the ISR say.
/// The epochs follow from the state before (lead()), so that a broker's loss is a few bytes for
/// each of its partitions.
struct LeadershipRecord {
  TopicId topic;
  std::vector<Leadership> changes;
  friend bool operator==(const LeadershipRecord&, const LeadershipRecord&) = default;
};
struct RemoveTopicRecord {
  TopicId id;
  friend bool operator==(const RemoveTopicRecord&, const RemoveTopicRecord&) = default;
};
/// One setting of a topic, of one broker, of a group, or of the cluster where none of them is set;
/// no value takes it back.
struct ConfigRecord {
  std::optional<TopicId> topic;
  std::string name;
  std::optional<std::string> value;
  NodeId broker = kNoNode;
  std::string group{};
  friend bool operator==(const ConfigRecord&, const ConfigRecord&) = default;
};
/// A broker's new incarnation, fenced until it says that it is ready. Its epoch is the offset.
struct BrokerRecord {
  NodeId id;
  std::string rack;
  std::vector<Endpoint> endpoints;
  IncarnationId incarnation;
  DirectoryId directory;
  std::optional<Offset> since = std::nullopt;
  std::optional<Endpoint> peer = std::nullopt;  // its controller listener, for other nodes
  VersionRange versions = kOwnVersions;
  friend bool operator==(const BrokerRecord&, const BrokerRecord&) = default;
};
struct BrokerFenceRecord {
  NodeId id;
  bool fenced = false;
  friend bool operator==(const BrokerFenceRecord&, const BrokerFenceRecord&) = default;
};
/// Producer ids below `next` are given away.
struct ProducerIdsRecord {
  ProducerId next;
  friend bool operator==(const ProducerIdsRecord&, const ProducerIdsRecord&) = default;
};

/// A level that the whole cluster keeps to from here on.
struct FeatureRecord {
  std::string name;
  std::int16_t level = 0;
  friend bool operator==(const FeatureRecord&, const FeatureRecord&) = default;
};
/// The broker is forgotten.
struct RemoveBrokerRecord {
  NodeId id;
  friend bool operator==(const RemoveBrokerRecord&, const RemoveBrokerRecord&) = default;
};

/// Names the command that has caused this entry, so that a later controller recognizes a retry. It
/// changes nothing in the image.
struct CommandRecord {
  Uuid id;
  std::string result;  // an encoded CommandResult; empty if that is too large
  friend bool operator==(const CommandRecord&, const CommandRecord&) = default;
};

/// A random id of this metadata log. It tells two clusters apart that were formed with the same
/// cluster id and voters.
struct HistoryRecord {
  Uuid id;
  friend bool operator==(const HistoryRecord&, const HistoryRecord&) = default;
};

/// The records of the cluster, its brokers and its topics. This list is closed: nothing checks that
/// a snapshot has them, so a new record belongs to a subject (subjects/subjects.h).
using CoreRecords =
    TypeList<ClusterRecord, TopicRecord, PartitionRecord, RemoveTopicRecord, ConfigRecord,
             BrokerRecord, BrokerFenceRecord, ProducerIdsRecord, FeatureRecord, RemoveBrokerRecord,
             LeadershipRecord, CommandRecord, HistoryRecord>;
static_assert(std::variant_size_v<CoreRecords::As<std::variant>> == 13, "add it to a subject");
using MetadataRecord = decltype(CoreRecords() + SubjectRecords())::As<std::variant>;

/// One entry of the metadata log: all of it happens, or none.
using MetadataTransaction = std::vector<MetadataRecord>;

}  // namespace millrace::controller
