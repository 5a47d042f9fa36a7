#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordination/coordinator_logs.h"
#include "broker/messages.h"
#include "broker/transactions/marker_sender.h"
#include "broker/transactions/transaction_coordinator.h"

namespace millrace::broker {

inline constexpr const char* kTransactionsTopic = "__transaction_state";

/// The partition of __transaction_state that has the id, as Kafka works it out. Requires:
/// partitions > 0.
PartitionIndex transactions_partition_of(const std::string& transactional_id,
                                         std::int32_t partitions);

/// The transaction coordinators of one shard: one for each partition of __transaction_state that
/// the shard owns and this node leads. Owned by the Shard.
class TransactionHost final : private CoordinatorLogs::Host {
 public:
  /// `id_expiry`: transactional.id.expiration.ms.
  TransactionHost(ShardIndex self, std::size_t shard_count, Duration id_expiry, ShardOutput& output)
      : id_expiry_(id_expiry),
        output_(output),
        logs_(kTransactionsTopic, self, shard_count, TokenOwner::kTransactionLogs, *this, output) {}

  void begin(Now now) {
    now_ = now;
    logs_.begin(now);
  }
  void on_metadata(const controller::ImagePtr& image, NodeId self);
  /// Gets the answers with its tokens.
  [[nodiscard]] CoordinatorLogs& logs() { return logs_; }

  void on_ask(TransactionCoordinatorRequest ask);
  void on_ask(const TransactionStateRequest& ask);
  void on_ask(const ShardTransactionsRequest& ask);
  /// Passes over the bodies that are not for a coordinator.
  void on_message(NodeId from, const TransactionMessage& message);
  void on_stream(const ReplicaStreamChanged& changed);
  void on_tick();

  /// Of the fullest partition; see TransactionCoordinator::used_ratio().
  [[nodiscard]] double used_id_ratio() const;
  [[nodiscard]] std::uint64_t evicted_ids() const { return evicted_ids_; }
  [[nodiscard]] std::string describe() const;

 private:
  /// One partition that this node leads, in one leader epoch.
  struct Led {
    Led(const TopicPartitionId& id, LeaderEpoch leader_epoch, Duration id_expiry)
        : epoch(leader_epoch), coordinator(id_expiry), markers(id, leader_epoch) {}

    LeaderEpoch epoch;
    TransactionCoordinator coordinator;
    MarkerSender markers;
    bool has_warned_of_ids = false;
  };

  void on_reset(const TopicPartitionId& id, LeaderEpoch epoch) override;
  void on_end_known(const TopicPartitionId& id) override;
  Status on_batch(const TopicPartitionId& id, const kafka::BatchHeader& header, ByteView batch,
                  Offset from) override;
  void on_loaded(const TopicPartitionId& id) override;
  void on_outcome(const TopicPartitionId& id, std::uint64_t number,
                  const std::optional<Error>& error) override;
  void on_resigned(const TopicPartitionId& id) override;

  /// Requires: the partition is led here.
  Led& begin_with(const TopicPartitionId& id);
  void verify(NodeId from, const TransactionMessage& message, const VerifyPartition& request);
  void pass_on(const TopicPartitionId& id, Led& led);

  const Duration id_expiry_;
  ShardOutput& output_;
  Now now_{};
  controller::ImagePtr image_;
  CoordinatorLogs logs_;
  std::map<TopicPartitionId, Led> led_;
  std::uint64_t evicted_ids_ = 0;
};

}  // namespace millrace::broker
