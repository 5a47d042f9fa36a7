#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "base/memory_budget.h"
#include "broker/partition/messages.h"
#include "broker/partition/partition.h"
#include "broker/partition/replica_reads.h"

namespace millrace::broker {

/// Builds the response to one ShardFetchRequest, one partition after the other, because all
/// partitions share the request's max_bytes. The job pauses at a read that has to wait for the
/// disk, and resumes when that read is done: a fetch has at most one disk read in flight.
class FetchJob {
 public:
  /// Returns null if the partition is not on this shard.
  using Find = std::function<Partition*(const TopicPartitionId&)>;

  /// The records count against `budget` until their last copy is destroyed, unless it is null.
  explicit FetchJob(ShardFetchRequest request, std::shared_ptr<MemoryBudget> budget = nullptr)
      : request_(std::move(request)),
        response_{request_.reply_to.token, {}},
        budget_(request_.memory == FetchMemory::kUncounted ? nullptr : std::move(budget)) {}

  /// Set while earlier fetches wait for memory: the job then takes none.
  void set_behind_others(bool is_behind) { is_behind_others_ = is_behind; }
  /// Whether the last run() stopped for lack of memory. The job holds no records then.
  [[nodiscard]] bool awaits_memory() const { return awaits_memory_; }
  void stop_waiting() { request_.memory = FetchMemory::kIfFree; }
  /// Requires: the job waits for a disk read.
  [[nodiscard]] const TopicPartitionId& current_partition() const {
    return request_.parts[next_].id;
  }

  /// Continues as far as the page cache allows. Returns the plan of the disk read to wait for, or
  /// nothing if the response is complete or the job awaits memory.
  std::optional<storage::ReadPlan> run(const Find& find, storage::ReadMemory& memory);
  /// Accepts the result of the disk read that run() returned. The caller then calls run() again.
  void on_read(const Find& find, Result<storage::ReadResult> read);

  [[nodiscard]] const ReplyAddress& reply_to() const { return request_.reply_to; }
  /// Returns the bytes of the records that the response holds so far.
  [[nodiscard]] std::size_t response_bytes() const { return bytes_; }
  ShardFetchResponse take_response() { return std::move(response_); }
  /// Returns the reads that failed because of a disk error or a wrong checksum.
  std::vector<ReadFailure> take_unreadable() { return std::exchange(unreadable_, {}); }

 private:
  /// Returns how many more bytes fit into the response.
  [[nodiscard]] std::size_t left() const;
  [[nodiscard]] std::size_t room_for(const PartitionFetch& part) const;
  /// Adds the read to the response and advances to the next partition, unless this partition has to
  /// be read again from a later offset.
  void take(Partition& partition, PlannedRead start, Result<storage::ReadResult> read);
  void read_remote(Partition& partition, PlannedRead start);
  bool try_admit(const storage::ReadPlan& plan);
  [[nodiscard]] bool is_idle_at(Offset offset, const LocalReplica& replica,
                                const PartitionFetchResult& part) const;
  bool hide_empty_batches(storage::ReadResult& read, PartitionFetchResult& part);

  ShardFetchRequest request_;
  ShardFetchResponse response_;
  std::shared_ptr<MemoryBudget> budget_;
  bool is_behind_others_ = false;
  bool awaits_memory_ = false;
  std::vector<ReadFailure> unreadable_;
  std::size_t next_ = 0;
  std::size_t bytes_ = 0;
  std::size_t memory_bytes_ = 0;  // of the blocks that hold them
  bool full_ = false;             // the rest of max_bytes is too small to try another read
  std::optional<PlannedRead> waiting_;
};

}  // namespace millrace::broker
