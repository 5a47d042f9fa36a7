#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "controller/metadata/image.h"
#include "proto/kafka/records/batch_header.h"

namespace millrace::sim {

/// Identifies a produced batch within the whole run. It is encoded in the timestamp of the records.
using BatchNumber = std::int64_t;

/// Checks the invariants of replicated partitions. The oracle sees every response to a client,
/// every committed image and the durable end of every replica. The names I1 to I10 are those of
/// docs/invariants.md.
///
/// Owner: the SimCluster.
class ClusterOracle {
 public:
  using OnViolation = std::function<void(const std::string&)>;

  /// Returns the highest log start offset among the partition's replicas.
  using LogStart = std::function<Offset(const TopicPartitionId&)>;

  ClusterOracle(OnViolation on_violation, LogStart log_start)
      : violated_(std::move(on_violation)), log_start_(std::move(log_start)) {}

  // Clients.

  /// Registers a batch that `producer` is about to send. A producer sends the batches of a
  /// partition in the order of these calls; with kNoOrder, no order is guaranteed.
  BatchNumber new_batch(const TopicPartitionId& id, int producer, std::int32_t records);
  /// The batch was acknowledged with acks=all.
  void on_acked(BatchNumber number, Offset base_offset);
  /// The batch was acknowledged with acks=1, in a run without failures.
  void on_acked_by_leader(BatchNumber number, Offset base_offset);
  /// The response was an error after which a client resends the records to the same leader, so the
  /// batch must not be stored.
  void on_refused(BatchNumber number);
  /// A consumer that fetched at offset `from` received this batch next.
  void on_read(const TopicPartitionId& id, Offset from, const kafka::BatchHeader& batch);
  /// Allows the log start offset to advance to `offset`, by DeleteRecords or by retention
  /// (INT64_MAX).
  void allow_start(const TopicPartitionId& id, Offset offset);

  /// DeleteRecords has succeeded.
  void on_deleted(const TopicPartitionId& id, Offset upto);
  /// This leader returned `start` to a client as the log start offset.
  void on_start_told(const TopicPartitionId& id, NodeId leader, LeaderEpoch epoch, Offset start);
  /// A lookup by timestamp on this leader found nothing, although a client has read a record with
  /// that timestamp at offset `read`.
  void on_not_found(const TopicPartitionId& id, NodeId leader, LeaderEpoch epoch, Offset read);

  /// From now on, only the last record of each key has to survive.
  void allow_compaction(const TopicPartitionId& id) { partitions_[id].is_compacted = true; }

  /// From now on, any replica may become the leader.
  void allow_unclean_election(const TopicPartitionId& id) { partitions_[id].is_unclean = true; }

  // The cluster.

  void on_image(const controller::MetadataImage& before, const controller::MetadataImage& after);
  /// The replica is durable below `end`; after a truncation, only below `end`.
  void on_durable(NodeId node, const TopicPartitionId& id, Offset end);
  void on_truncated(NodeId node, const TopicPartitionId& id, Offset end);
  /// This process of a broker sends records to followers as the leader of `epoch`.
  void on_leads(const TopicPartitionId& id, LeaderEpoch epoch, NodeId node, std::uint64_t life);

  /// Checks that every batch that was ever acknowledged or read is in `read` exactly once. `read`
  /// is the final log from `start` to its end, by base offset.
  void check_all(const TopicPartitionId& id, Offset start,
                 const std::map<Offset, BatchNumber>& read);

  /// The same for a compacted partition: `last` is the last record of each key that was read.
  void check_keys(const TopicPartitionId& id, Offset start,
                  const std::map<std::int64_t, Offset>& last) const;

  [[nodiscard]] std::uint64_t acked_records() const { return acked_records_; }
  [[nodiscard]] std::uint64_t leader_changes() const { return leader_changes_; }
  [[nodiscard]] bool is_acked(BatchNumber number) const { return batch(number).acked != kNoOffset; }
  /// Whether `node` leads in `epoch` according to the committed metadata. A replaced leader may not
  /// know that it was replaced, and may return stale offsets.
  [[nodiscard]] bool leads(const TopicPartitionId& id, NodeId node, LeaderEpoch epoch) const;
  /// Whether every leader must still have the state of the partition's producers.
  [[nodiscard]] bool knows_producers(const TopicPartitionId& id) const {
    return !partitions_.at(id).is_producer_forgotten;
  }
  /// Returns the offset up to which records may be deleted. If a batch is deleted before its
  /// producer has the acknowledgement, that producer cannot continue on replicas that have reset
  /// their logs.
  [[nodiscard]] Offset first_unanswered(const TopicPartitionId& id) const;
  /// The lowest min.insync.replicas that any partition ever had.
  [[nodiscard]] std::int32_t min_isr() const;
  /// Reports a violation that the caller has detected itself.
  void violate(const std::string& what) const { violated_(what); }

  static constexpr int kNoOrder = 0;
  static constexpr TimestampMs kFirstTimestamp{1'700'000'000'000};

 private:
  struct Batch {
    TopicPartitionId id;
    int producer = 0;
    std::int32_t records = 0;
    Offset acked = kNoOffset;  // the base offset in its acknowledgement
    Offset seen = kNoOffset;   // where it was read
    bool is_refused = false;
  };
  struct Seen {
    Offset end;
    BatchNumber number;
    std::uint32_t crc;
    LeaderEpoch epoch;
    friend bool operator==(const Seen&, const Seen&) = default;
  };
  struct PartitionFacts {
    std::map<Offset, Seen> seen;
    std::map<NodeId, Offset> durable;
    std::pair<NodeId, LeaderEpoch> leader;  // committed
    std::map<LeaderEpoch, std::pair<NodeId, std::uint64_t>> leaders;
    std::int32_t min_isr = INT32_MAX;  // the lowest value so far
    Offset start_max{0};
    Offset deleted{0};                   // DeleteRecords has succeeded up to this offset
    bool is_producer_forgotten = false;  // a producer's state was deleted with its records
    bool is_compacted = false;
    bool is_unclean = false;
  };

  [[nodiscard]] const Batch& batch(BatchNumber number) const {
    return batches_.at(static_cast<std::size_t>(number));
  }
  [[nodiscard]] bool may_come_again(const Batch& batch);
  void check_order(const std::map<Offset, BatchNumber>& read) const;
  void check_move(const controller::Partition& before, const controller::Partition& after,
                  const std::function<void(std::string_view)>& says);
  void check_partition(const TopicPartitionId& id, const controller::Partition& before,
                       const controller::Partition& after);

  OnViolation violated_;
  LogStart log_start_;
  std::vector<Batch> batches_;
  std::map<TopicPartitionId, PartitionFacts> partitions_;
  std::uint64_t acked_records_ = 0;
  std::uint64_t leader_changes_ = 0;
};

}  // namespace millrace::sim
