#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "broker/partition/cold_reads.h"
#include "broker/partition/fetch_job.h"
#include "broker/partition/messages.h"
#include "broker/partition/replica_feed.h"
#include "broker/partition/shard_scrubber.h"

namespace millrace::broker {

/// The operations of one shard that may have to wait for a disk read: fetches, offset lookups,
/// reads for followers, truncations, scrubbing and key scans. This object starts each read on the
/// I/O pool, and continues the operation with the result. Owned by the PartitionHost.
class ShardReads {
 public:
  using PublishChanges = std::function<void(Partition&)>;

  /// This object calls `publish_changes` each time it has passed a result to a partition. The
  /// objects behind the references outlive it.
  ShardReads(PartitionContext& context, const ShardScrubber::Partitions& partitions,
             FetchJob::Find find, PublishChanges publish_changes, ReplicaFeed& feed,
             storage::ReadMemory& read_memory)
      : context_(context),
        partitions_(partitions),
        find_(std::move(find)),
        publish_changes_(std::move(publish_changes)),
        feed_(feed),
        read_memory_(read_memory) {}

  void fetch(ShardFetchRequest request);
  /// Drops a fetch that waits for the disk or for memory, if there is one with this address.
  void cancel_fetch(const ReplyAddress& reply_to);
  void look_up(const OffsetLookupRequest& request);
  /// Starts the reads that the ReplicaFeed and the partitions have requested in this event.
  void start_requested_reads();
  /// Starts the scrubber's next step, if one is due.
  void maybe_scrub();
  void on_done(ColdDone done);
  /// Requires: the job is in flight, and is one that may load an index.
  [[nodiscard]] TopicPartitionId partition_of(std::uint64_t job_id) const;
  /// Continues the fetches that wait for memory, in order. To be called every kFetchMemoryRetry
  /// while there are any.
  void resume_fetches();
  [[nodiscard]] bool has_fetches_without_memory() const { return !without_memory_.empty(); }
  void check_scrubs_soon() { scrubber_.check_soon(); }

  void set_scrub_limits(const ScrubLimits& limits) { scrubber_.set_limits(limits); }
  [[nodiscard]] std::uint64_t scrubbed_bytes() const { return scrubber_.bytes_read(); }
  [[nodiscard]] std::string describe() const;

 private:
  struct OffsetSearch {
    OffsetLookupRequest request;
    std::vector<storage::ReadPlan> plans;
    bool was_high_watermark_current = true;  // when the search began
  };
  struct Truncation {
    TopicPartitionId id;
  };
  /// The operation that waits for a ColdJob.
  using ColdWaiter = std::variant<FetchJob, OffsetSearch, ReplicaFeed::ColdFeed, Truncation,
                                  storage::ScrubPlan, KeyScan>;
  struct StartedRead {
    ColdWaiter waiter;
    ColdReads* queue = nullptr;
    bool is_cancelled = false;
  };
  struct WaitingFetch {
    FetchJob job;
    MonotonicTime deadline;
  };
  using FetchKey = std::pair<ShardIndex, std::uint64_t>;

  static FetchKey key_of(const ReplyAddress& address) { return {address.shard, address.token}; }
  /// Returns the id of the ColdJob.
  template <class Work>
  std::uint64_t start_cold(Work work, ColdWaiter waiter, ColdReads& queue);
  ColdReads& queue_for(const FetchJob& job, bool has_read_disk);
  void continue_fetch(FetchJob job, bool has_read_disk);
  void finish(OffsetSearch search, Result<storage::FoundRecord> found);
  void on_scrubbed(const storage::ScrubPlan& plan, Result<storage::ScrubStep> step);
  void on_keys_scanned(const KeyScan& scan, Result<ScannedKeys> scanned);

  PartitionContext& context_;
  const ShardScrubber::Partitions& partitions_;
  const FetchJob::Find find_;
  const PublishChanges publish_changes_;
  ReplicaFeed& feed_;
  storage::ReadMemory& read_memory_;
  // Reads of old records have queues of their own, so that no other read waits behind them.
  ColdReads consumer_reads_{ColdReads::Throttling::kAllowed, context_.limits.cold_read_bytes()};
  ColdReads catch_up_reads_{ColdReads::Throttling::kAllowed, context_.limits.cold_read_bytes()};
  ColdReads undelayed_consumer_reads_{ColdReads::Throttling::kNever,
                                      context_.limits.cold_read_bytes()};
  // For in-sync followers, coordinators, lookups, truncations, scrubbing and key scans.
  ColdReads undelayed_reads_{ColdReads::Throttling::kNever, context_.limits.cold_read_bytes()};
  std::uint64_t next_token_ = 1;
  std::map<std::uint64_t, StartedRead> started_;   // by the id of the ColdJob
  std::map<FetchKey, std::uint64_t> fetch_reads_;  // the id of the ColdJob that a fetch waits for
  std::deque<WaitingFetch> without_memory_;  // at most one for each connection or share-partition
  ShardScrubber scrubber_;
};

}  // namespace millrace::broker
