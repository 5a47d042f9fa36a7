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

/// Names a batch that a client sent, in the whole run. It travels as the timestamp of its records.
using BatchNumber = std::int64_t;

/// What must hold in a cluster with replicated partitions, whatever happens. It knows what every
/// client was told, every committed image and what every disk has made durable. The names I1 to I10
/// are those of docs/invariants.md.
///
/// Owner: the ClusterWorld.
class ClusterOracle {
 public:
  using OnViolation = std::function<void(const std::string&)>;

  /// Of the replica that has deleted most.
  using LogStart = std::function<Offset(const TopicPartitionId&)>;

  ClusterOracle(OnViolation on_violation, LogStart log_start)
      : violated_(std::move(on_violation)), log_start_(std::move(log_start)) {}

  // Clients.

  /// A batch is about to be sent by `producer`, which sends those of one partition in this order.
  /// kNoOrder: nobody promises any.
  BatchNumber new_batch(const TopicPartitionId& id, int producer, std::int32_t records);
  /// With acks=all.
  void on_acked(BatchNumber number, Offset base_offset);
  /// With acks=1, where nothing breaks.
  void on_acked_by_leader(BatchNumber number, Offset base_offset);
  /// The answer was an error on which a client sends the records again, though the leader is the
  /// same: they must not be stored.
  void on_refused(BatchNumber number);
  /// Whoever reads from `from` was given this batch next.
  void on_read(const TopicPartitionId& id, Offset from, const kafka::BatchHeader& batch);
  /// Records below were deleted on demand, or may go by retention (INT64_MAX).
  void allow_start(const TopicPartitionId& id, Offset offset);

  /// DeleteRecords has succeeded.
  void on_deleted(const TopicPartitionId& id, Offset upto);
  /// This leader told a client that the log begins at `start`.
  void on_start_told(const TopicPartitionId& id, NodeId leader, LeaderEpoch epoch, Offset start);
  /// This leader says that no record is as new as the one at `read`, which a client has read.
  void on_not_found(const TopicPartitionId& id, NodeId leader, LeaderEpoch epoch, Offset read);

  /// Of the records with one key only the last has to stay.
  void allow_compaction(const TopicPartitionId& id) { partitions_[id].is_compacted = true; }

  // The cluster.

  void on_image(const controller::MetadataImage& before, const controller::MetadataImage& after);
  /// The broker's disk has everything below `end`, or it does not any more.
  void on_durable(NodeId node, const TopicPartitionId& id, Offset end);
  void on_truncated(NodeId node, const TopicPartitionId& id, Offset end);
  /// This life of a broker sends records to followers as the leader of that epoch.
  void on_leads(const TopicPartitionId& id, LeaderEpoch epoch, NodeId node, std::uint64_t life);

  /// `read` is everything from `start` to the end, by base offset, when nothing goes on any more:
  /// all that was acknowledged and all that was ever read is in it, once.
  void check_all(const TopicPartitionId& id, Offset start,
                 const std::map<Offset, BatchNumber>& read);

  /// The same for a compacted partition: `last` is the last record of each key that was read.
  void check_keys(const TopicPartitionId& id, Offset start,
                  const std::map<std::int64_t, Offset>& last) const;

  [[nodiscard]] std::uint64_t acked_records() const { return acked_records_; }
  [[nodiscard]] std::uint64_t leader_changes() const { return leader_changes_; }
  [[nodiscard]] bool is_acked(BatchNumber number) const { return batch(number).acked != kNoOffset; }
  /// Whether the metadata has it lead in this epoch. Who was replaced may not know, and know less.
  [[nodiscard]] bool leads(const TopicPartitionId& id, NodeId node, LeaderEpoch epoch) const;
  /// Whether every leader has to know what producers have sent.
  [[nodiscard]] bool knows_producers(const TopicPartitionId& id) const {
    return !partitions_.at(id).is_producer_forgotten;
  }
  /// Up to where records may be deleted: a producer whose batch goes before it has heard of it
  /// cannot go on where replicas have begun anew since.
  [[nodiscard]] Offset first_unanswered(const TopicPartitionId& id) const;
  /// The least min.insync.replicas that any partition ever had.
  [[nodiscard]] std::int32_t min_isr() const;
  /// For who sees by itself that something is wrong.
  void violate(const std::string& what) const { violated_(what); }

  static constexpr int kNoOrder = 0;
  static constexpr TimestampMs kFirstTimestamp{1'700'000'000'000};

 private:
  struct Batch {
    TopicPartitionId id;
    int producer = 0;
    std::int32_t records = 0;
    Offset acked = kNoOffset;  // where it is said to be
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
    std::int32_t min_isr = INT32_MAX;  // the least that it ever was
    Offset start_max{0};
    Offset deleted{0};                   // below there is nothing any more
    bool is_producer_forgotten = false;  // with its deleted records
    bool is_compacted = false;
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
