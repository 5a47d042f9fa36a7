#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

/// The resource limits of a shard, and the intervals of its periodic work. At a limit, clients get
/// a retriable error or are queued; each limit has a test that reaches it.
namespace millrace::broker {

/// The limit on bytes that are appended to one shard's partitions but not written yet. Above it, a
/// Produce request gets REQUEST_TIMED_OUT and stores nothing. Every client retries that error
/// without refreshing its metadata.
inline constexpr std::uint64_t kUnwrittenBytesMax = 256ULL << 20;
/// The maximum record bytes that one shard adds to a Fetch response; the client fetches the rest
/// with its next request. The limit does not apply if fetch.min.bytes is greater than 1. A response
/// that fits the CPU cache costs one pass through memory instead of three, and does not block the
/// loop for long.
inline constexpr std::size_t kFetchResponseBytes = 1 << 20;
/// One shard adds at most this fraction of the free memory for records to a response, but at least
/// kScarceFetchBytes. Consumers that stop reading thus get less and less of it.
inline constexpr std::uint64_t kFetchMemoryParts = 8;
inline constexpr std::uint64_t kScarceFetchBytes = 128 << 10;
/// A fetch that has no more than this left to read needs no free memory, so consumers that are up
/// to date never wait.
inline constexpr std::uint64_t kSmallFetchBytes = 16 << 10;
/// The most memory of one shard for its newest small batches. More would only leave the CPU's
/// cache.
inline constexpr std::size_t kRecentBatchBytesMax = 2 << 20;
/// The memory that a request in progress takes for each partition, beside the records, as measured.
inline constexpr std::uint64_t kAppendStateBytes = 1024;
inline constexpr std::uint64_t kFetchStateBytes = 640;
/// How long a fetch waits for memory before it responds without records, well within the clients'
/// request timeouts, and how often it checks.
inline constexpr std::chrono::seconds kFetchMemoryWaitMax{5};
inline constexpr std::chrono::milliseconds kFetchMemoryRetry{2};

/// Concurrent disk reads in each of a shard's queues (ShardReads). Further reads wait.
inline constexpr std::size_t kColdReadsMax = 64;
/// A queue starts no further disk read while those in flight may return this many bytes.
inline constexpr std::uint64_t kColdReadBytesMax = 64 << 20;
/// A disk read whose result may be delayed returns at most this many bytes, unless its first batch
/// is larger. A fetch that already holds more than this from the same shard is not delayed there.
inline constexpr std::size_t kDelayedFetchBytesMax = 4 << 20;
/// The index of a sealed segment is released when no read has used it for this long.
inline constexpr std::chrono::seconds kIndexIdleTime{60};
/// The minimum interval between a shard's requests to the allocator to return the memory of
/// released indexes to the operating system.
inline constexpr std::chrono::seconds kMemoryReturnInterval{10};
/// Fetches of one shard that wait for data. A further fetch returns the available data after
/// kUnwatchedFetchDelay, so that its client does not spin.
inline constexpr std::size_t kWaitingFetchesMax = 50'000;
inline constexpr std::chrono::milliseconds kUnwatchedFetchDelay{200};
/// Requests that one shard handles at a time. A further request has its connection closed.
inline constexpr std::size_t kPendingRequestsMax = 200'000;
/// max.incremental.fetch.session.cache.slots of one shard. This limit and the next apply once more
/// to the sessions that a shard keeps for clients without session ids.
inline constexpr std::size_t kFetchSessionsMax = 1'000;
/// Partitions in all fetch sessions of one shard.
inline constexpr std::size_t kFetchSessionPartitionsMax = 200'000;
/// How many more partitions a Fetch request or session may have than the whole cluster, as after
/// the deletion of a large topic. A larger request loses its connection, after a delay that keeps
/// its client from repeating it at once.
inline constexpr std::size_t kUnknownFetchPartitionsMax = 20'000;
inline constexpr std::chrono::seconds kOversizedFetchDelay{1};
/// A fetch session that was not used for this long may be evicted for a new one.
inline constexpr std::chrono::minutes kFetchSessionIdle{2};
/// The longest time that a Fetch request waits for data, even if its fetch.max.wait.ms is larger.
inline constexpr std::chrono::minutes kFetchWaitMax{5};
/// The longest time that one admin request may take, regardless of its timeout.
inline constexpr std::chrono::minutes kCommandWaitMax{10};
/// The maximum number of times that one request may name the same group, partition or resource to
/// be described.
inline constexpr int kRepeatsInRequestMax = 4;
/// The maximum number of duplicates that one response describes in total. A duplicate is a group,
/// partition or resource that the request has already named. Further ones get INVALID_REQUEST.
inline constexpr int kRepeatedDescriptionsMax = 1'000;
/// The total size of the protocols that the members of a classic group offer.
inline constexpr std::size_t kGroupProtocolBytesMax = 96 << 20;
/// Groups whose settings one DescribeConfigs may request. Even an unknown group name has settings.
inline constexpr std::size_t kDescribedGroupConfigsMax = 10'000;
/// The event loop validates compressed batches up to this many compressed bytes per Produce
/// request, and up to this ratio of uncompressed to compressed size. The I/O pool validates the
/// others.
inline constexpr std::size_t kCompressedBytesOnLoopMax = 1 << 20;
inline constexpr std::size_t kExpansionRatioOnLoopMax = 20;
/// Within the same bytes per request, the event loop compresses batches up to this size with a fast
/// codec. The I/O pool rewrites the others.
inline constexpr std::size_t kRecompressedOnLoopBytesMax = 128 << 10;

/// How long a consumer may take to apply a leader hint that came without an error, and how long its
/// empty responses are delayed meanwhile, so that it does not spin.
inline constexpr std::chrono::seconds kLeaderHintTime{5};
inline constexpr std::chrono::milliseconds kLeaderHintFetchDelay{20};
/// For this long after a consumer's fetch, a follower gets each new high watermark at once.
inline constexpr std::chrono::seconds kFollowerConsumerTime{60};
/// A fetch session reads even its idle partitions this often, so that followers know of the
/// consumer.
inline constexpr std::chrono::seconds kFetchFullScanInterval = kFollowerConsumerTime / 2;
/// Where consumers read only from leaders, a new high watermark waits one to two times this long
/// for records that take it to the followers.
inline constexpr std::chrono::milliseconds kHighWatermarkDelay{200};
/// ACLs that one request may create, and filters by which it may delete them.
inline constexpr std::size_t kAclCreationsMax = 10'000;
inline constexpr std::size_t kAclFiltersMax = 1'000;

/// The bytes that a follower allows to be in flight from one shard of a leader. Data is in flight
/// until the follower has written it, so a busy follower holds this much in memory.
inline constexpr std::uint32_t kInSyncWindowBytes = 8U << 20;
inline constexpr std::uint32_t kCatchUpWindowBytes = 8U << 20;
/// The size of one ReplicaData message, unless a single batch is larger.
inline constexpr std::size_t kReplicaDataBytes = 1U << 20;
/// A follower that owes its leader this much credit returns it immediately, without waiting for its
/// next acknowledgement.
inline constexpr std::uint64_t kUnreturnedCreditBytesMax = 1U << 20;
/// The delay before a follower attaches again if its leader was not ready.
inline constexpr std::chrono::milliseconds kAttachRetry{50};
/// The delay before a follower attaches again if its leader did not respond, or sent an
/// inconsistent message.
inline constexpr std::chrono::milliseconds kAttachTimeout{1000};
/// How often a leader checks whether the ISR has to change.
inline constexpr std::chrono::milliseconds kIsrCheckInterval{100};
/// A follower that lags for this long is removed from the ISR if min.insync.replicas members
/// remain, because producers wait for it. Otherwise the limit is replica.lag.time.max.ms.
inline constexpr std::chrono::milliseconds kReplicaStallMax{1500};
/// Both limits are at least this many times the leader's own DiskLatency, so that slow volumes on
/// all nodes change no ISR. A follower may need two commit rounds of two syncs each.
inline constexpr int kReplicaStallSyncs = 5;
/// If the leader's own read, or its whole loop, stalls for this long, the lag of its followers
/// counts from the end of the stall.
inline constexpr std::chrono::milliseconds kLeaderStallTime{500};
/// How long a follower that was removed from the ISR for its lag has to wait before it rejoins. The
/// delay doubles each time. It ends early when the lag stays below kKeepUpLagMax for kKeepUpTime.
inline constexpr std::chrono::seconds kRejoinDelayMin{10};
inline constexpr std::chrono::seconds kRejoinDelayMax{160};
inline constexpr std::chrono::milliseconds kKeepUpLagMax{500};
inline constexpr std::chrono::seconds kKeepUpTime{2};
/// How long a leader whose disk has become slow redirects clients with NOT_LEADER_OR_FOLLOWER. The
/// metadata that names the next leader has to be written to the same slow disk.
inline constexpr std::chrono::seconds kStepDownTime{10};
/// How long a leader without the lease lets appends with acks=all wait if their producer is not
/// idempotent. A retry would duplicate them, which a latency spike should not cause.
inline constexpr std::chrono::seconds kLeaseGraceTime{3};

/// How often a corrupt replica repeats its report to the controller.
inline constexpr std::chrono::seconds kCorruptionReportInterval{10};
/// After a leader has scrubbed its log and found no corruption, its only follower may rely on that
/// result for this long to truncate its own corrupt records.
inline constexpr std::chrono::seconds kScrubResponseAgeMax{5};

/// How long, and for how many producers, a connection remembers a batch with sequence 0. See
/// RecentFirstBatch.
inline constexpr std::chrono::seconds kFirstBatchMemory{5};
inline constexpr std::size_t kFirstBatchesMax = 64;

/// How long a connection remembers an idempotent batch that failed with a retriable error, and how
/// many of them. See RejectedBatches. The time is the clients' default request timeout.
inline constexpr std::chrono::seconds kRejectedBatchMemory{30};
inline constexpr std::size_t kRejectedBatchesMax = 1'024;
/// For this long after the start of a leader epoch, a sequence gap in a producer's first batch for
/// the new leader is a retriable error. See LeaderRole::may_overtake_retry.
inline constexpr std::chrono::seconds kNewLeaderGapTime{5};

/// The delay before compaction is retried after a corrupt batch or a disk error. It doubles each
/// time, up to 64 times this value.
inline constexpr std::chrono::minutes kCompactionRetry{10};
/// The delay before compaction is retried after the disk was full.
inline constexpr std::chrono::seconds kCompactionSpaceRetry{30};

/// The maximum length of a group id, group instance id or protocol name. Each has to fit into a
/// string field of a __consumer_offsets record.
inline constexpr std::size_t kGroupNameBytesMax = 32'000;
/// The bytes that one request may store for a group: its members, subscriptions and assignments.
inline constexpr std::size_t kCoordinatorBatchBytesMax = 32 << 20;
/// The maximum total size of a consumer group's member ids, subscriptions and the topic names that
/// its regular expressions match. One batch may have to hold all of these and the assignments.
inline constexpr std::size_t kConsumerGroupBytesMax = kCoordinatorBatchBytesMax / 2;
/// The maximum number of distinct subscriptions with a regular expression in one consumer group.
/// Computing an assignment lists the matching topics of each.
inline constexpr std::size_t kPatternSubscriptionsMax = 100;
/// The maximum length of a subscription's regular expression, which the shard parses on its loop,
/// and the maximum memory of its compiled form.
inline constexpr std::size_t kPatternBytesMax = 2'000;
inline constexpr std::int64_t kPatternMemoryMax = 256 << 10;
/// The work that one shard may spend per tick on matching regular expressions. The unit is RE2
/// instructions times bytes of topic names, which bounds the time of RE2's slowest engine.
inline constexpr std::int64_t kPatternWorkPerTick = 1'000'000;
/// The maximum numbers of subscribed topics and of owned partitions in one ConsumerGroupHeartbeat.
inline constexpr std::size_t kSubscribedTopicsMax = 100'000;
inline constexpr std::size_t kOwnedPartitionsMax = 1'000'000;
/// The heartbeat interval of a member that waits for partitions. In a large group the interval is
/// kEarlyHeartbeatSpacing times the number of members, if that is longer.
inline constexpr std::chrono::milliseconds kEarlyHeartbeatInterval{100};
inline constexpr std::chrono::microseconds kEarlyHeartbeatSpacing{500};
/// The longest time between two checks of the sessions of a consumer or Streams group.
inline constexpr std::chrono::seconds kSessionCheckInterval{1};
/// Limits of a Streams group: the subtopologies and topics of its topology, the length of a
/// subtopology's id, its tasks, and the copies of all tasks, active and standby. With them and
/// kStreamsGroupBytesMax for the topology and the members' profiles, one batch holds the group.
inline constexpr std::size_t kSubtopologiesMax = 1'000;
inline constexpr std::size_t kTopologyTopicsMax = 10'000;
inline constexpr std::size_t kSubtopologyIdBytesMax = 40;
inline constexpr std::int64_t kTasksMax = 100'000;
inline constexpr std::int64_t kTaskCopiesMax = 200'000;
inline constexpr std::size_t kStreamsGroupBytesMax = kCoordinatorBatchBytesMax / 4;
/// How long a heartbeat waits for the internal topics that it creates. A Streams group sends its
/// next command kTopicCreationRetry after the result, or after twice that wait without one.
inline constexpr std::chrono::milliseconds kTopicCreationWait{3'000};
inline constexpr std::chrono::seconds kTopicCreationRetry{1};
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
/// The same for the rates by which a cluster is balanced.
inline constexpr std::chrono::minutes kLoadMemory{15};
/// The approximate maximum number of expired offsets that the coordinator of one __consumer_offsets
/// partition removes at a time.
inline constexpr std::size_t kOldOffsetsMax = 10'000;

/// The maximum length of a share group's member id, as in Kafka, and the topics that one member may
/// subscribe to.
inline constexpr std::size_t kShareMemberIdBytesMax = 36;
inline constexpr std::size_t kShareSubscribedTopicsMax = 1'000;
/// Partitions in one share session, and in all share sessions of a node.
inline constexpr std::size_t kShareSessionPartitionsMax = 20'000;
inline constexpr std::size_t kAllShareSessionsPartitionsMax = 500'000;
/// The share-partitions that one shard serves, and the states in one partition of
/// __share_group_state. Further groups get no records.
inline constexpr std::size_t kSharePartitionsMax = 20'000;
inline constexpr std::size_t kShareStatesMax = 100'000;
/// The unfinished records of a share-partition. A fetch may exceed share.partition.max.record.locks
/// by the rest of a batch, but not this.
inline constexpr std::int64_t kShareWindowRecordsMax = 20'000;
/// The reads of one fetch in one share-partition.
inline constexpr int kShareReadsPerFetchMax = 8;
/// The dead letters in one batch. A record is not copied into its letter if its own batch is larger
/// than kDeadLetterSourceBytesMax when decompressed, because the event loop decompresses it.
inline constexpr std::int64_t kDeadLettersPerBatchMax = 500;
inline constexpr std::size_t kDeadLetterSourceBytesMax = 32 << 20;
/// How long an acknowledgement waits to be stored, and a request between leaders for its response.
inline constexpr std::chrono::seconds kShareRequestTimeout{5};
inline constexpr std::chrono::milliseconds kShareRetry{50};
/// How often the leader of a share-partition sends its start offset to the group's coordinator.
inline constexpr std::chrono::seconds kShareLocateInterval{10};
/// A leader drops a share-partition from memory when nobody has used it for this long, or sooner if
/// the group has no state in it.
inline constexpr std::chrono::seconds kShareIdleTime{60};
inline constexpr std::chrono::seconds kShareUnknownIdleTime{2};
/// The home of a state that is unchanged for kShareStateCheckAge asks whether its group still names
/// it, and repeats that every kShareStateCheckInterval.
inline constexpr std::chrono::hours kShareStateCheckAge{24};
inline constexpr std::chrono::hours kShareStateCheckInterval{1};

/// The most records in one batch for a topic with millrace.conditions, whose keys the leader
/// indexes on its event loop. kafka::kConditionBatchBytesMax limits their size.
inline constexpr std::int32_t kConditionBatchRecordsMax = 100'000;
/// The largest of the maps that index those keys. The event loop clears a new map at once.
inline constexpr std::uint64_t kConditionMapBytesMax = 4 << 20;
/// The size of one read with which a leader looks back for keys.
inline constexpr std::size_t kKeyScanBytes = 1 << 20;
/// How long a leader does not look back after its index has had to drop keys, or a read has failed.
inline constexpr std::chrono::seconds kLookBackPause{60};

/// The maximum length of a transactional id. It has to fit into a string field of a
/// __transaction_state record.
inline constexpr std::size_t kTransactionalIdBytesMax = 32'000;
/// The number of transactional ids in one partition of __transaction_state, and their total length.
/// At the limit, a new id evicts the one that has been idle longest.
inline constexpr std::size_t kTransactionalIdsMax = 100'000;
inline constexpr std::size_t kTransactionalIdsBytesMax = 16 << 20;
/// An estimate of the memory that one transactional id takes.
inline constexpr std::size_t kTransactionalIdEntryBytes = 512;
/// The share of those limits at which the node warns.
inline constexpr double kTransactionalIdsWarningRatio = 0.8;
/// The maximum number of partitions in one transaction.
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
/// The maximum bytes of one partition's transactional batches that wait for verification by their
/// transaction coordinators, and the longest time that a batch waits.
inline constexpr std::size_t kUnverifiedBytesMax = 64 << 20;
inline constexpr std::chrono::seconds kVerificationTimeMax{2};
/// How long a partition remembers the sequence of a new producer's rejected first batch.
inline constexpr std::chrono::minutes kRefusedSequenceMemory{2};
/// A transaction is late when it is open for this much longer than transaction.max.timeout.ms.
inline constexpr std::chrono::seconds kLateTransactionMargin{10};

}  // namespace millrace::broker
