#pragma once

#include <map>
#include <set>

#include "controller/liveness/liveness.h"
#include "controller/liveness/unreadable_replicas.h"
#include "controller/metadata/command.h"
#include "controller/metadata/image.h"

/// Records that keep partitions with those who serve them. Each scans all partitions: brokers
/// change rarely, and an index by broker would cost memory for each partition and time for each
/// change of one. tests/bench/quorum.cc measures what a scan costs.
namespace millrace::controller {

/// Leaderships that one transaction moves away from a broker that would stop.
inline constexpr std::size_t kHandOverMax = 10'000;

/// Leaderships that one transaction gives back: their clients look for the new leader at once.
inline constexpr std::size_t kPreferredElectionsMax = 50;

/// Those that are not fenced.
std::set<NodeId> alive_in(const MetadataImage& image);

/// Fences `dead`, and takes them out of every leadership, and of every ISR that somebody else can
/// lead, in one transaction. Requires: all are registered.
MetadataTransaction fence(const MetadataImage& image, const std::set<NodeId>& dead);

/// The partitions as they are once a new incarnation of `broker` is registered. It leads nothing.
/// What it has `lost`, or what lay in another directory than `broker.directory`, it is neither in
/// sync with nor eligible for, even as the last member. In the other ISRs it stays, unless as many
/// members as commit are among `serving`, who were heard of since this controller leads: after a
/// power cut of all, the first to return shall not make room for members that may never do.
///
/// Why it may stay: an acknowledgement counts what is durable, so a replica on an intact disk has
/// every record that it had before. A leader that lives on, and knows nothing of the restart, still
/// counts it in its ISR: the high watermark waits for what this replica has acknowledged, until it
/// is there again or the leader has had it taken out by AlterPartitions, which needs the epochs of
/// this transaction. One that led and had records that no other has cuts them off when it follows
/// again: without it in the count none of them was committed.
MetadataTransaction restarted(const MetadataImage& image, const BrokerRecord& broker,
                              const std::set<TopicPartitionId>& lost,
                              const std::set<NodeId>& serving);

/// Takes replicas that `broker` has `lost` out of ISR and ELR, even as the last members.
MetadataTransaction remove_lost_replicas(const MetadataImage& image, const Broker& broker,
                                         const std::set<TopicPartitionId>& lost);

/// `broker`, which serves, has met records that it cannot read in these partitions. It leaves their
/// ISRs where two other members are among `serving`, and as many as commit, to copy the records
/// again: in a new leader epoch, because a leader that stays would take it back by the end that it
/// had before. Elsewhere it stays, and another member leads, at best one that has not told of such
/// records: it can bring others into the ISR. One other member is enough if it leads in the epoch
/// of `scrubbed_in`.
MetadataTransaction evict_corrupt_replica(
    const MetadataImage& image, const Broker& broker, const std::set<TopicPartitionId>& partitions,
    const std::set<NodeId>& serving, UnreadableReplicas& unreadable, MonotonicTime now,
    const std::map<TopicPartitionId, LeaderEpoch>& scrubbed_in = {});

/// A broker with a slow disk gives up its leaderships, and its place in their ISRs, where as many
/// other members as commit are among `serving`, and none is damaged. As a follower it tells its
/// leaders itself. If the disk `is_hung`, any one other member that serves is enough.
MetadataTransaction demote(const MetadataImage& image, NodeId id, const std::set<NodeId>& serving,
                           const UnreadableReplicas& unreadable, bool is_hung);

/// Moves at most kHandOverMax leaderships from demoted brokers to ISR members among `successors`.
/// The ISRs do not change.
MetadataTransaction move_leaders_off_demoted(const MetadataImage& image,
                                             const std::set<NodeId>& successors,
                                             const UnreadableReplicas& unreadable);

/// Replaces the sender of the heartbeat wherever it is cut off from its ISR, by a member that is
/// connected with enough others to commit.
MetadataTransaction replace_cut_off_leader(const MetadataImage& image,
                                           const BrokerHeartbeat& heartbeat,
                                           const Liveness& liveness, MonotonicTime now);

/// Unfences the broker; it leads what nobody else can.
MetadataTransaction unfence(const MetadataImage& image, NodeId id);

/// A step of a controlled shutdown: at most kHandOverMax leaderships go to other members of the
/// ISR; with the last of them the broker is fenced. What only it has does not hold it back.
MetadataTransaction hand_over(const MetadataImage& image, NodeId id);

/// Leaderships, at most kPreferredElectionsMax, that go back to the first replica of the
/// assignment: where it is in the ISR, can read its records, and is one of `steady`, all of which
/// are alive.
MetadataTransaction elect_preferred_leaders(const MetadataImage& image,
                                            const std::set<NodeId>& steady,
                                            const UnreadableReplicas& unreadable = {});

}  // namespace millrace::controller
