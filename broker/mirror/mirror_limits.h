#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

/// The resource limits of mirrors, and the intervals of their periodic work.
namespace millrace::broker {

/// The bytes that the mirrors of one shard have appended and that are not committed yet, in total
/// and in one partition. At a limit, no further fetch starts. The total is far below
/// kUnwrittenBytesMax, so that a mirror never makes the shard reject producers.
inline constexpr std::uint64_t kUncommittedCopyBytesMax = 16 << 20;
inline constexpr std::uint64_t kUncommittedCopyBytesPerPartitionMax = 8 << 20;
/// The size of one fetch from the source, unless a single batch is larger. A rate limit makes
/// fetches smaller, down to the minimum.
inline constexpr std::int32_t kSourceFetchBytesMax = 2 << 20;
inline constexpr std::int32_t kSourceFetchBytesMin = 16 << 10;
/// How long the source may hold a fetch that finds no records.
inline constexpr std::chrono::milliseconds kSourceFetchWait{500};
/// Kafka 3.7 cancels a read from tiered storage at the end of that wait. The wait of a partition
/// that gets none of its records therefore doubles, up to this.
inline constexpr std::chrono::milliseconds kSourceFetchWaitMax{16'000};
/// The time for one request to the source, including connecting and authenticating.
inline constexpr std::chrono::seconds kSourceRequestTimeout{30};
/// A partition reports a problem when the source has not responded for this long, or has responded
/// without records for this long although it has more.
inline constexpr std::chrono::seconds kSilentSourceTime{5};
/// A connection to the source that has carried no request for this long is closed.
inline constexpr std::chrono::minutes kSourceConnectionIdleTime{2};
/// The longest throttle time of the source that is obeyed.
inline constexpr std::chrono::minutes kSourceThrottleTimeMax{5};
/// The delay before a partition tries again after an error. It doubles up to the maximum.
inline constexpr std::chrono::milliseconds kCopyRetryMin{100};
inline constexpr std::chrono::seconds kCopyRetryMax{5};
/// A leader logs why a partition is not being copied once that has lasted this long.
inline constexpr std::chrono::seconds kCopyProblemLogDelay{10};
/// The most offsets that the source may skip at once. They take 4,096 empty batches.
inline constexpr std::int64_t kOffsetsInGapMax = std::int64_t{INT32_MAX} * 4'096;
/// How many empty batches a new leader passes on its way back to the last batch with records.
inline constexpr int kLastBatchSearchMax = 8;
/// A topic fails when the log of the source has been shorter than the copy for this long. Until
/// then, the response may have come from a broker that does not know of its successor yet.
inline constexpr std::chrono::seconds kShorterSourceTime{20};
/// A partition that has sent no request for this long checks the topic's identity before it
/// fetches.
inline constexpr std::chrono::seconds kUnwatchedSourceTime{5};

/// A partition is sealed when the log end offset of the source has not grown for this long.
inline constexpr std::chrono::seconds kPromotionQuietTime{5};
/// How often a leader requests that offset during a promotion, and after it.
inline constexpr std::chrono::milliseconds kPromotionCheckInterval{500};
inline constexpr std::chrono::seconds kPromotedCheckInterval{5};
/// How often a leader repeats a report that the metadata does not show yet.
inline constexpr std::chrono::seconds kMirrorReportInterval{1};
/// How often the metadata records that a partition is caught up. For a compacted topic the interval
/// is a quarter of delete.retention.ms, within these bounds.
inline constexpr std::chrono::seconds kCaughtUpIntervalMin{5};
inline constexpr std::chrono::minutes kCaughtUpIntervalMax{10};
/// The time window of the rates from which the remaining time is estimated.
inline constexpr std::chrono::seconds kCopyRateMemory{10};

/// How often topics, settings and ACLs are compared with the source; and after a failure.
inline constexpr std::chrono::seconds kTopicSyncInterval{30};
inline constexpr std::chrono::seconds kTopicSyncRetry{5};
/// The topics in one DescribeConfigs request to the source, and in one SyncMirror command.
inline constexpr std::size_t kSyncedTopicsPerRequestMax = 500;
/// How often committed offsets are copied, and how long a round waits for high watermarks.
inline constexpr std::chrono::seconds kGroupSyncInterval{5};
inline constexpr std::chrono::milliseconds kHighWatermarkWait{200};
/// The pause after a round that has had to create an internal topic.
inline constexpr std::chrono::seconds kGroupTopicWait{2};
/// How long the check of a source may take for the sizes of topics and the needs of groups.
inline constexpr std::chrono::seconds kSourceInspectionTime{3};
/// The patterns in each list of a mirror.
inline constexpr std::size_t kMirrorPatternsMax = 1'000;
/// The problems that one node lists for a mirror, and the length of a text from the source in one.
inline constexpr std::size_t kMirrorProblemsMax = 100;
inline constexpr std::size_t kSourceTextBytesMax = 300;

}  // namespace millrace::broker
