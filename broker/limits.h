#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

/// What a shard may hold, and how often it looks after things. At a limit clients get a retriable
/// error or wait in line; each limit has a test that reaches it.
namespace millrace::broker {

/// Bytes appended to the partitions of one shard and not written yet. Above it a produce is
/// answered with REQUEST_TIMED_OUT and nothing is stored: every client retries that without asking
/// for metadata again.
inline constexpr std::uint64_t kUnwrittenBytesMax = 256ULL << 20;
/// Records that one owner of partitions puts into one answer to a fetch, unless the client's
/// min.bytes is more than one; the client comes back for the rest. What fits the core's cache costs
/// one pass through memory instead of three, and a loop is not held up by one large answer. See
/// docs/benchmarks.md.
inline constexpr std::size_t kFetchResponseBytes = 1 << 20;
/// Reads of one shard that wait for the disk. More of them stand in line.
inline constexpr std::size_t kColdReadsMax = 64;
/// The index of a sealed segment is released when no read has used it for this long.
inline constexpr std::chrono::seconds kIndexIdleTime{60};
/// How often a shard asks the allocator at most to return the memory of released indexes.
inline constexpr std::chrono::seconds kMemoryReturnInterval{10};
/// Fetches of one shard that wait for data. One more is answered at once with what there is.
inline constexpr std::size_t kWaitingFetchesMax = 50'000;
/// Requests of one shard that are being handled. One more is answered by closing its connection.
inline constexpr std::size_t kPendingRequestsMax = 200'000;
/// max.incremental.fetch.session.cache.slots of one shard.
inline constexpr std::size_t kFetchSessionsMax = 1'000;
/// Partitions in all fetch sessions of one shard.
inline constexpr std::size_t kFetchSessionPartitionsMax = 200'000;
/// A session that was not used for this long gives way to a new one.
inline constexpr std::chrono::minutes kFetchSessionIdle{2};
/// fetch.max.wait.ms that a client may ask for.
inline constexpr std::chrono::minutes kFetchWaitMax{5};
/// What one admin request may take at most, whatever its timeout says.
inline constexpr std::chrono::minutes kCommandWaitMax{10};
/// How often one request may ask for the description of the same group, partition or resource.
inline constexpr int kRepeatsInRequestMax = 4;
/// Repeated descriptions in one response, of all things together.
inline constexpr int kRepeatedDescriptionsMax = 1'000;
/// What the members of a classic group may offer, with all their protocols together.
inline constexpr std::size_t kGroupProtocolBytesMax = 96 << 20;
/// Groups whose settings one DescribeConfigs may ask for. Any name has settings, also an unknown
/// one.
inline constexpr std::size_t kDescribedGroupConfigsMax = 10'000;
/// Compressed bytes of one Produce request whose records are checked on the loop, and how far a
/// batch may expand there. The I/O pool checks the other batches.
inline constexpr std::size_t kPackedBytesOnLoopMax = 1 << 20;
inline constexpr std::size_t kUnpackRatioOnLoopMax = 20;
/// ACLs that one request may create, and filters by which it may delete them.
inline constexpr std::size_t kAclCreationsMax = 10'000;
inline constexpr std::size_t kAclFiltersMax = 1'000;

/// Data that may be under way to one node from one shard of a leader, as the follower allows it:
/// what it has not written yet.
inline constexpr std::uint32_t kInSyncWindowBytes = 32U << 20;
inline constexpr std::uint32_t kCatchUpWindowBytes = 8U << 20;
/// One message of data, unless a single batch is larger.
inline constexpr std::size_t kReplicaDataBytes = 1U << 20;
/// Taken data that is told of without waiting for an ack.
inline constexpr std::uint64_t kUnreturnedCreditBytesMax = 1U << 20;
/// How soon a follower attaches again whose leader was not ready, ...
inline constexpr std::chrono::milliseconds kAttachRetry{50};
/// ... or did not answer, or said what cannot be.
inline constexpr std::chrono::milliseconds kAttachTimeout{1000};
/// How often a leader looks whether its in-sync replicas are still the right ones.
inline constexpr std::chrono::milliseconds kIsrCheckInterval{100};
/// An in-sync replica that lacks records for so long is taken out while others are enough:
/// producers wait for it. replica.lag.time.max.ms is the limit otherwise.
inline constexpr std::chrono::milliseconds kReplicaStallMax{1500};
/// If the leader's own read, or its whole loop, stalls for this long, the lag of its followers
/// counts from the end of the stall.
inline constexpr std::chrono::milliseconds kLeaderStallTime{500};
/// How long a replica that was taken out for its lag has to wait before it joins again: doubles
/// each time.
inline constexpr std::chrono::seconds kRejoinDelayMin{10};
inline constexpr std::chrono::seconds kRejoinDelayMax{160};
/// How long a leader whose disk has become slow sends clients elsewhere. The metadata that names
/// the next leader has to pass the same disk.
inline constexpr std::chrono::seconds kStepDownTime{10};

/// When the controller is asked again to relieve a replica whose records are damaged.
inline constexpr std::chrono::seconds kCorruptionReportInterval{10};
/// How long a leader's pass without damage allows its only follower to drop damaged records.
inline constexpr std::chrono::seconds kScrubResponseAgeMax{5};

/// How long after a producer's first batch for a partition those behind it may still be under way.
inline constexpr std::chrono::seconds kFirstBatchMemory{5};

/// When a compaction is tried again that met a damaged batch or an error of the disk; twice as long
/// each time, up to 64 times.
inline constexpr std::chrono::minutes kCompactionRetry{10};
/// When one is tried again that found the disk full.
inline constexpr std::chrono::seconds kCompactionSpaceRetry{30};

/// Ids of groups and static members, names of protocols: what fits a record's string.
inline constexpr std::size_t kGroupNameBytesMax = 32'000;
/// What one request may store of a group: its members with subscriptions and assignments.
inline constexpr std::size_t kCoordinatorBatchBytesMax = 32 << 20;
/// Ids and subscriptions of the members of a consumer group, with the topics that its patterns
/// match. A batch may have all of them, and their partitions besides.
inline constexpr std::size_t kConsumerGroupBytesMax = kCoordinatorBatchBytesMax / 2;
/// Different subscriptions with a pattern in one consumer group: an assignment lists the topics of
/// each.
inline constexpr std::size_t kPatternSubscriptionsMax = 100;
/// One pattern as text, which a shard parses on its loop, and when compiled.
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
/// Retention times and intervals of groups, from settings and commits: longer ones count as this.
/// People write the largest number for "never".
inline constexpr std::chrono::milliseconds kGroupTimeMax = std::chrono::years{100};
/// When a client is told that nobody knows whether its records are committed: Kafka's
/// offsets.commit.timeout.ms.
inline constexpr std::chrono::seconds kCoordinatorStoreTimeMax{5};
/// Records of one coordinator that are neither committed nor refused. Above it
/// nothing more is stored, and clients get COORDINATOR_NOT_AVAILABLE at once.
inline constexpr std::size_t kUndecidedBytesMax = 16 << 20;
/// What is read of an internal topic at a time.
inline constexpr std::size_t kCoordinatorReadBytes = 1 << 20;
/// How far the store of groups may be behind its partitions, which a new coordinator has to read.
inline constexpr std::chrono::seconds kGroupStoreUpdateInterval{1};
/// When a store that failed is tried again.
inline constexpr std::chrono::seconds kGroupStoreRetry{10};
/// How often coordinators tell how far groups have read, where retention waits for them; and when
/// the last word is too old to believe.
inline constexpr std::chrono::seconds kGroupProgressInterval{10};
inline constexpr std::chrono::seconds kGroupProgressAgeMax{60};
/// How often coordinators ask partition leaders what their groups have not read; when an answer is
/// too old to show; and the offsets of one question.
inline constexpr std::chrono::seconds kLagInterval{5};
inline constexpr std::chrono::seconds kLagAgeMax{30};
inline constexpr std::size_t kLagOffsetsMax = 1'000;
/// The past by which a partition's rate of writing is judged, for forecasts.
inline constexpr std::chrono::minutes kWriteRateMemory{10};
/// Committed offsets of one partition of __consumer_offsets that are forgotten at a time.
inline constexpr std::size_t kOldOffsetsMax = 10'000;

/// A transactional id: what fits a record's string.
inline constexpr std::size_t kTransactionalIdBytesMax = 32'000;
/// Transactional ids of one partition of __transaction_state, and their lengths together. A new one
/// beyond evicts the id that has been idle longest.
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
/// When a coordinator tries again whose record or marker was refused.
inline constexpr std::chrono::milliseconds kTransactionRetry{50};
/// How long the completion of a transaction waits for the next one, whose first record takes it
/// along. A new coordinator writes the markers of so long ago again.
inline constexpr std::chrono::milliseconds kTransactionCompletionDelay{500};
/// When a marker without an answer is sent again: doubles each time.
inline constexpr std::chrono::seconds kMarkerPatienceMin{1};
inline constexpr std::chrono::seconds kMarkerPatienceMax{8};
/// Batches of one partition that wait for their coordinators' confirmation, and for how long.
inline constexpr std::size_t kUnverifiedBytesMax = 64 << 20;
inline constexpr std::chrono::seconds kVerificationTimeMax{2};
/// How long a partition remembers the sequence of a new producer's first batch that it has refused.
inline constexpr std::chrono::minutes kRefusedSequenceMemory{2};
/// A transaction is late when it is open for this much longer than transaction.max.timeout.ms.
inline constexpr std::chrono::seconds kLateTransactionMargin{10};

}  // namespace millrace::broker
