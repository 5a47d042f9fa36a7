#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

/// The resource limits of a shard, and the intervals of its periodic work. At a limit, clients get
/// a retriable error or are queued; each limit has a test that reaches it.
namespace millrace::broker {

/// Bytes appended to the partitions of one shard and not written yet. Above it a produce is
/// answered with REQUEST_TIMED_OUT and nothing is stored: every client retries that without asking
/// for metadata again.
inline constexpr std::uint64_t kUnwrittenBytesMax = 256ULL << 20;
/// The record bytes that one shard puts into one fetch response, unless the client's min.bytes is
/// more than one; the client fetches the rest with its next request. A response that fits the
/// core's cache costs one pass through memory instead of three, and does not block the loop for
/// long. See docs/benchmarks.md.
inline constexpr std::size_t kFetchResponseBytes = 1 << 20;
/// Concurrent disk reads of one shard. Further reads are queued.
inline constexpr std::size_t kColdReadsMax = 64;
/// The index of a sealed segment is released when no read has used it for this long.
inline constexpr std::chrono::seconds kIndexIdleTime{60};
/// How often a shard asks the allocator at most to return the memory of released indexes.
inline constexpr std::chrono::seconds kMemoryReturnInterval{10};
/// Fetches of one shard that wait for data. A further fetch returns at once with the available
/// data.
inline constexpr std::size_t kWaitingFetchesMax = 50'000;
/// Requests that one shard handles at a time. A further request has its connection closed.
inline constexpr std::size_t kPendingRequestsMax = 200'000;
/// max.incremental.fetch.session.cache.slots of one shard.
inline constexpr std::size_t kFetchSessionsMax = 1'000;
/// Partitions in all fetch sessions of one shard.
inline constexpr std::size_t kFetchSessionPartitionsMax = 200'000;
/// A fetch session that was not used for this long may be evicted for a new one.
inline constexpr std::chrono::minutes kFetchSessionIdle{2};
/// fetch.max.wait.ms that a client may ask for.
inline constexpr std::chrono::minutes kFetchWaitMax{5};
/// The longest time that one admin request may take, regardless of its timeout.
inline constexpr std::chrono::minutes kCommandWaitMax{10};
/// How often one request may ask for the description of the same group, partition or resource.
inline constexpr int kRepeatsInRequestMax = 4;
/// Repeated descriptions in one response, over all groups, partitions and resources.
inline constexpr int kRepeatedDescriptionsMax = 1'000;
/// The total size of the protocols that the members of a classic group offer.
inline constexpr std::size_t kGroupProtocolBytesMax = 96 << 20;
/// Groups whose settings one DescribeConfigs may request. Even an unknown group name has settings.
inline constexpr std::size_t kDescribedGroupConfigsMax = 10'000;
/// Compressed bytes of one Produce request whose records are checked on the loop, and how far a
/// batch may expand there. The I/O pool checks the other batches.
inline constexpr std::size_t kCompressedBytesOnLoopMax = 1 << 20;
inline constexpr std::size_t kExpansionRatioOnLoopMax = 20;
/// ACLs that one request may create, and filters by which it may delete them.
inline constexpr std::size_t kAclCreationsMax = 10'000;
inline constexpr std::size_t kAclFiltersMax = 1'000;

/// The bytes that a follower allows to be in flight from one shard of a leader. Data is in flight
/// until the follower has written it.
inline constexpr std::uint32_t kInSyncWindowBytes = 32U << 20;
inline constexpr std::uint32_t kCatchUpWindowBytes = 8U << 20;
/// The size of one ReplicaData message, unless a single batch is larger.
inline constexpr std::size_t kReplicaDataBytes = 1U << 20;
/// A follower returns this much credit at once, without waiting for its next acknowledgement.
inline constexpr std::uint64_t kUnreturnedCreditBytesMax = 1U << 20;
/// How soon a follower attaches again if its leader was not ready, ...
inline constexpr std::chrono::milliseconds kAttachRetry{50};
/// ... or if the leader did not respond, or sent an inconsistent message.
inline constexpr std::chrono::milliseconds kAttachTimeout{1000};
/// How often a leader checks whether the ISR has to change.
inline constexpr std::chrono::milliseconds kIsrCheckInterval{100};
/// A follower that lags for this long is removed from the ISR if min.insync.replicas members
/// remain, because producers wait for it. Otherwise the limit is replica.lag.time.max.ms.
inline constexpr std::chrono::milliseconds kReplicaStallMax{1500};
/// If the leader's own read, or its whole loop, stalls for this long, the lag of its followers
/// counts from the end of the stall.
inline constexpr std::chrono::milliseconds kLeaderStallTime{500};
/// How long a follower that was removed from the ISR for its lag has to wait before it rejoins. The
/// delay doubles each time.
inline constexpr std::chrono::seconds kRejoinDelayMin{10};
inline constexpr std::chrono::seconds kRejoinDelayMax{160};
/// How long a leader whose disk has become slow redirects clients with NOT_LEADER_OR_FOLLOWER. The
/// metadata that names the next leader has to be written to the same slow disk.
inline constexpr std::chrono::seconds kStepDownTime{10};

/// How often a corrupt replica repeats its report to the controller.
inline constexpr std::chrono::seconds kCorruptionReportInterval{10};
/// How long a leader's clean scrub allows its only follower to truncate corrupt records.
inline constexpr std::chrono::seconds kScrubResponseAgeMax{5};

/// How long after a producer's first batch for a partition the next batches may still be in flight.
inline constexpr std::chrono::seconds kFirstBatchMemory{5};

/// The delay before compaction is retried after a corrupt batch or a disk error. It doubles each
/// time, up to 64 times this value.
inline constexpr std::chrono::minutes kCompactionRetry{10};
/// The delay before compaction is retried after the disk was full.
inline constexpr std::chrono::seconds kCompactionSpaceRetry{30};

/// Ids of groups and static members, names of protocols: what fits a record's string.
inline constexpr std::size_t kGroupNameBytesMax = 32'000;
/// The bytes that one request may store for a group: its members, subscriptions and assignments.
inline constexpr std::size_t kCoordinatorBatchBytesMax = 32 << 20;
/// The ids and subscriptions of the members of a consumer group, with the topics that its patterns
/// match. One batch may have to hold all of these, and the members' partitions too.
inline constexpr std::size_t kConsumerGroupBytesMax = kCoordinatorBatchBytesMax / 2;
/// Different subscriptions with a pattern in one consumer group: an assignment lists the topics of
/// each.
inline constexpr std::size_t kPatternSubscriptionsMax = 100;
/// The size of one pattern as text, which a shard parses on its loop, and when compiled.
inline constexpr std::size_t kPatternBytesMax = 2'000;
inline constexpr std::int64_t kPatternMemoryMax = 256 << 10;
/// What one shard spends on patterns in a tick, in RE2 instructions times bytes of topic names: the
/// bound of RE2's slowest engine.
inline constexpr std::int64_t kPatternWorkPerTick = 1'000'000;
/// Topic names in one ConsumerGroupHeartbeat, and partitions that it says the member owns.
inline constexpr std::size_t kSubscribedTopicsMax = 100'000;
inline constexpr std::size_t kOwnedPartitionsMax = 1'000'000;
/// The heartbeat interval of a member that waits for partitions; longer in a large group, so that
/// all its members together send one in kEarlyHeartbeatSpacing at most.
inline constexpr std::chrono::milliseconds kEarlyHeartbeatInterval{100};
inline constexpr std::chrono::microseconds kEarlyHeartbeatSpacing{500};
/// A shard that has not run for longer than this was paused; the sessions of members are extended.
inline constexpr std::chrono::milliseconds kCoordinatorPauseTime{500};
/// The cap on the retention times and intervals of groups, from settings and commits. Operators
/// write the largest number to mean "never".
inline constexpr std::chrono::milliseconds kGroupTimeMax = std::chrono::years{100};
/// How long a client waits for a coordinator's records to be committed before it gets an error,
/// with the outcome unknown. This is Kafka's offsets.commit.timeout.ms.
inline constexpr std::chrono::seconds kCoordinatorStoreTimeMax{5};
/// The bytes of one coordinator's records that are neither committed nor rejected yet. Above this
/// limit nothing more is appended, and clients get COORDINATOR_NOT_AVAILABLE at once.
inline constexpr std::size_t kUndecidedBytesMax = 16 << 20;
/// The size of one read from an internal topic.
inline constexpr std::size_t kCoordinatorReadBytes = 1 << 20;
/// How far the group store may lag behind its partitions. A new coordinator has to read the rest.
inline constexpr std::chrono::seconds kGroupStoreUpdateInterval{1};
/// The delay before a failed group store is retried.
inline constexpr std::chrono::seconds kGroupStoreRetry{10};
/// How often coordinators report committed offsets for millrace.retention.groups, and the age at
/// which a leader ignores the last report.
inline constexpr std::chrono::seconds kGroupProgressInterval{10};
inline constexpr std::chrono::seconds kGroupProgressAgeMax{60};
/// How often coordinators request the lag of their groups from partition leaders; the age at which
/// a response is too old to show; and the number of offsets in one request.
inline constexpr std::chrono::seconds kLagInterval{5};
inline constexpr std::chrono::seconds kLagAgeMax{30};
inline constexpr std::size_t kLagOffsetsMax = 1'000;
/// The time window over which a partition's write rate is measured, for forecasts.
inline constexpr std::chrono::minutes kWriteRateMemory{10};
/// Committed offsets of one partition of __consumer_offsets that are removed at a time.
inline constexpr std::size_t kOldOffsetsMax = 10'000;

/// A transactional id: what fits a record's string.
inline constexpr std::size_t kTransactionalIdBytesMax = 32'000;
/// The number of transactional ids in one partition of __transaction_state, and their total length.
/// At the limit, a new id evicts the one that has been idle longest.
inline constexpr std::size_t kTransactionalIdsMax = 100'000;
inline constexpr std::size_t kTransactionalIdsBytesMax = 16 << 20;
/// The share of those limits at which the node warns.
inline constexpr double kTransactionalIdsWarningRatio = 0.8;
/// Partitions of one transaction.
inline constexpr std::size_t kTransactionPartitionsMax = 50'000;
/// Requests that wait for the previous change of their transactional id, and for how long. The
/// others get CONCURRENT_TRANSACTIONS.
inline constexpr std::size_t kQueuedTransactionRequestsMax = 10'000;
inline constexpr std::chrono::seconds kTransactionQueueTimeMax{1};
/// The delay before a coordinator retries a record or marker that was rejected.
inline constexpr std::chrono::milliseconds kTransactionRetry{50};
/// How long a coordinator delays the record that completes a transaction, so that it can be merged
/// with the first record of the next one. A new coordinator sends the markers of this period again.
inline constexpr std::chrono::milliseconds kTransactionCompletionDelay{500};
/// The timeout after which an unacknowledged marker is sent again. It doubles each time.
inline constexpr std::chrono::seconds kMarkerTimeoutMin{1};
inline constexpr std::chrono::seconds kMarkerTimeoutMax{8};
/// Batches of one partition that wait for their coordinators' confirmation, and for how long.
inline constexpr std::size_t kUnverifiedBytesMax = 64 << 20;
inline constexpr std::chrono::seconds kVerificationTimeMax{2};
/// How long a partition remembers the sequence of a new producer's rejected first batch.
inline constexpr std::chrono::minutes kRefusedSequenceMemory{2};
/// A transaction is late when it is open for this much longer than transaction.max.timeout.ms.
inline constexpr std::chrono::seconds kLateTransactionMargin{10};

}  // namespace millrace::broker
