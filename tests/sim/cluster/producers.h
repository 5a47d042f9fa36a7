#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "proto/kafka/errors/kafka_error.h"
#include "proto/kafka/messages/produce.h"
#include "tests/sim/cluster/cluster_client.h"

namespace millrace::sim {

/// An idempotent producer for one partition that behaves like Kafka's clients: acks=all and up to
/// five requests in flight. It resends failed batches to the current leader, in order and with
/// their original sequence numbers.
class IdempotentProducer {
 public:
  IdempotentProducer(const ClientSurroundings& around, Random random, PartitionIndex partition,
                     int number, Duration pause);

  /// Creates no more batches, but still sends the pending ones.
  void finish() { is_finishing_ = true; }
  [[nodiscard]] bool is_done() const { return is_finishing_ && batches_.empty(); }
  /// The number of acknowledged batches that were created after `when`.
  [[nodiscard]] std::uint64_t acked_since(MonotonicTime when) const;
  [[nodiscard]] std::string describe() const;

 private:
  struct Batch {
    BatchNumber number;
    SharedBytes bytes;
    bool is_sent = false;
    bool is_again = false;  // a retry of an attempt whose outcome is unknown
  };

  void make_batches();
  void pump();
  void send(Batch& batch);
  void on_answer(BatchNumber number, std::uint64_t round,
                 const std::optional<kafka::ProduceResponse>& response);
  void on_failed(BatchNumber number, std::uint64_t round, kafka::KafkaError error);
  void maybe_begin_again();
  void find_leader();

  ClusterClient client_;
  const TopicPartitionId id_;
  const int number_;
  const Duration pause_;
  std::optional<ClusterClient::Leader> leader_;
  bool is_finding_ = false;
  bool has_failed_ = false;  // a request of this round failed: wait for the remaining responses
  std::uint64_t round_ = 1;
  std::size_t under_way_ = 0;
  std::int32_t next_sequence_ = 0;
  std::deque<Batch> batches_;  // not acknowledged, in order
  std::deque<std::pair<BatchNumber, MonotonicTime>> made_;
  std::string last_error_;
  bool is_finishing_ = false;
};

/// A non-idempotent producer that sends each batch once. It takes a definite error to mean that the
/// batch was not stored.
class PlainProducer {
 public:
  /// With `uses_only_acks_1`, no timeout of a request with acks=all makes the producer leave a
  /// leader that has been replaced.
  PlainProducer(const ClientSurroundings& around, Random random, PartitionIndex partition,
                Duration pause, bool uses_only_acks_1);

  void finish() { is_finishing_ = true; }

 private:
  void go_on();
  void send(NodeId leader);

  ClusterClient client_;
  const TopicPartitionId id_;
  const Duration pause_;
  const bool uses_only_acks_1_;
  std::optional<ClusterClient::Leader> leader_;
  bool is_finishing_ = false;
};

}  // namespace millrace::sim
