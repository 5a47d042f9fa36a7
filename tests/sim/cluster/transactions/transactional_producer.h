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
#include "tests/sim/cluster/transactions/transaction_oracle.h"

namespace millrace::sim {

inline constexpr const char* kTransactionalTopic = "x";
inline constexpr std::int32_t kTransactionalPartitions = 2;

/// Runs transactions one after another, with either version of the protocol. In each, it writes to
/// some partitions, commits the transaction's number as its group's offset, and then commits,
/// aborts or crashes. Some requests of a transaction arrive late, in the middle of the next one.
///
/// Each batch has two records whose value is the transaction's number: one with the transaction's
/// key, one with the producer's key. A transaction that will abort uses the key of the last
/// committed one instead of its own; compaction must keep the committed record. The producer tries
/// nodes until one responds, so it also reaches stale leaders and coordinators.
///
/// With conditions, a batch requires that the producer's key is unchanged since its last batch.
class TransactionalProducer {
 public:
  TransactionalProducer(const ClientSurroundings& around, Random random, TransactionOracle& oracle,
                        int number, bool has_conditions);

  /// Stops before the next request, even if a transaction is open.
  void finish() { is_finished_ = true; }
  [[nodiscard]] std::uint64_t conditions_met() const { return conditions_met_; }
  [[nodiscard]] std::string describe() const;

 private:
  using Step = std::function<void()>;
  /// Values of `role` for the coordinators. The other values are partitions of the topic.
  static constexpr int kCoordinator = -1;
  static constexpr int kGroupCoordinator = -2;

  void start_anew();
  void plan_transaction();
  void run_step();
  /// Sends a request. Retries the step, on another node if needed, while `outcome_of` returns an
  /// error.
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
  kafka::KafkaError on_condition_refused(const std::string& message);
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
  const bool has_conditions_;
  const std::string name_;  // its transactional id and its group
  bool has_new_epochs_ = false;
  std::unique_ptr<ClusterClient> client_;
  std::unique_ptr<ClusterClient> old_client_;  // holds the abandoned connections
  std::map<int, NodeId> nodes_;
  NodeId committed_at_ = kNoNode;  // the group coordinator that accepted the last offset
  std::deque<Step> steps_;
  kafka::ProducerIdAndEpoch producer_;
  std::map<PartitionIndex, std::int32_t> sequences_;
  std::map<PartitionIndex, Offset> last_offsets_;  // of the producer's key, only with conditions
  std::optional<TransactionNumber> transaction_;
  std::uint64_t conditions_met_ = 0;
  bool will_commit_ = false;
  TransactionNumber last_committed_ = -1;
  std::optional<kafka::ProduceRequest> late_batch_;
  std::optional<std::pair<std::int16_t, kafka::EndTxnRequest>> late_end_;  // with its version
  kafka::KafkaError last_error_ = kafka::KafkaError::kNone;
  bool is_finished_ = false;
};

}  // namespace millrace::sim
