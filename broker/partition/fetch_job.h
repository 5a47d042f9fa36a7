#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "broker/partition/messages.h"
#include "broker/partition/partition.h"
#include "broker/partition/replica_reads.h"

namespace millrace::broker {

/// One ShardFetchRequest being filled, partition after partition, so that later ones know what room
/// is left. It stops at the first read that has to wait for the disk and goes on when that is done:
/// a fetch has at most one such read under way.
class FetchJob {
 public:
  /// Null when the partition is not on this shard.
  using Find = std::function<Partition*(const TopicPartitionId&)>;

  explicit FetchJob(ShardFetchRequest ask)
      : ask_(std::move(ask)), answer_{ask_.reply_to.token, {}} {}

  /// Goes on as far as the page cache allows. The plan of the read to wait for, or nothing when the
  /// answer is complete.
  std::optional<storage::ReadPlan> run(const Find& find, storage::ReadMemory& memory);
  /// The read that run() asked for is done; run() again.
  void on_read(const Find& find, Result<storage::ReadResult> read);

  [[nodiscard]] ShardIndex reply_shard() const { return ask_.reply_to.shard; }
  ShardFetchResponse take_answer() { return std::move(answer_); }
  /// Why records that are there were not read, as the disk or their checksums said.
  std::vector<ReadFailure> take_unreadable() { return std::exchange(unreadable_, {}); }

 private:
  /// What the answer may still take.
  [[nodiscard]] std::size_t left() const;
  [[nodiscard]] std::size_t room_for(const PartitionFetch& part) const;
  /// Goes to the next part, unless this one has to be read on from a later offset.
  void take(Partition& partition, PlannedRead start, Result<storage::ReadResult> read);
  bool hide_empty_batches(storage::ReadResult& read, PartitionFetchResult& part);

  ShardFetchRequest ask_;
  ShardFetchResponse answer_;
  std::vector<ReadFailure> unreadable_;
  std::size_t next_ = 0;
  std::size_t bytes_ = 0;
  bool full_ = false;  // nothing more goes in; what is left of max_bytes is too little to try
  std::optional<PlannedRead> waiting_;
};

}  // namespace millrace::broker
