#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "proto/kafka/messages/end_txn.h"
#include "proto/kafka/messages/produce.h"
#include "proto/kafka/records/transaction_marker.h"
#include "tests/sim/cluster/cluster_client.h"
#include "tests/sim/cluster/transaction_oracle.h"

namespace millrace::sim {

inline constexpr const char* kTransactionalTopic = "x";
inline constexpr std::int32_t kTransactionalPartitions = 2;

/// Runs one transaction after the other, by either version of the protocol: writes to some
/// partitions, commits the transaction's number as its group's offset, and commits, aborts or
/// crashes. Requests of a transaction arrive late, in the middle of the next one.
///
/// Each batch has two records with the transaction's number as their value: one with a key of its
/// own, one with the producer's. One that will abort replaces its own key with that of the last
/// committed one, which compaction has to keep. It tries nodes until one answers, so it also meets
/// those that were replaced and do not know.
class TransactionalProducer {
 public:
  TransactionalProducer(const ClientSurroundings& around, Random random, TransactionOracle& oracle,
                        int number);

  /// Vanishes before its next request, whatever is open.
  void finish() { is_finished_ = true; }
  [[nodiscard]] std::string describe() const;

 private:
  using Step = std::function<void()>;
  /// Beside the partitions of the topic.
  static constexpr int kCoordinator = -1;
  static constexpr int kGroupCoordinator = -2;

  void start_anew();
  void plan_transaction();
  void run_step();
  /// Repeats the step, with another node where need be, unless `outcome_of` returns no error.
  template <class Response, class Request>
  void call(int role, std::int16_t version, const Request& request,
            std::function<kafka::KafkaError(const Response&)> outcome_of);
  void on_outcome(int role, kafka::KafkaError error);
  NodeId node_of(int role);

  void make_topic(std::int8_t key_type);
  void init();
  void fetch_offset();
  void add_partition(PartitionIndex partition);
  void produce(PartitionIndex partition);
  void add_offsets();
  void commit_offset();
  void end(bool is_commit);
  void send_late_requests();
  [[nodiscard]] kafka::ProduceRequest batch_for(PartitionIndex partition) const;
  [[nodiscard]] std::int16_t produce_version() const { return has_new_epochs_ ? 12 : 11; }
  [[nodiscard]] std::int16_t end_version() const { return has_new_epochs_ ? 5 : 4; }

  const ClientSurroundings& around_;
  Random random_;
  TransactionOracle& oracle_;
  const int number_;
  const std::string name_;  // its transactional id and its group
  bool has_new_epochs_ = false;
  std::unique_ptr<ClusterClient> client_;
  std::unique_ptr<ClusterClient> old_client_;  // whose connections it has given up
  std::map<int, NodeId> nodes_;
  NodeId committed_at_ = kNoNode;  // the group coordinator that took its last offset
  std::deque<Step> steps_;
  kafka::ProducerIdAndEpoch producer_;
  std::map<PartitionIndex, std::int32_t> sequences_;
  std::optional<TransactionNumber> transaction_;
  bool will_commit_ = false;
  TransactionNumber last_committed_ = -1;
  std::optional<kafka::ProduceRequest> late_batch_;
  std::optional<std::pair<std::int16_t, kafka::EndTxnRequest>> late_end_;  // with its version
  kafka::KafkaError last_error_ = kafka::KafkaError::kNone;
  bool is_finished_ = false;
};

}  // namespace millrace::sim
