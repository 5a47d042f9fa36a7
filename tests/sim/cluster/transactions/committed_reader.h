#pragma once

#include <string>

#include "proto/kafka/messages/fetch.h"
#include "tests/sim/cluster/cluster_client.h"
#include "tests/sim/cluster/transactions/transaction_oracle.h"

namespace millrace::sim {

/// Reads one partition of the transactional topic from its start with read_committed, and drops
/// aborted batches as Kafka's consumers do.
class CommittedReader {
 public:
  CommittedReader(const ClientSurroundings& around, Random random, TransactionOracle& oracle,
                  PartitionIndex partition);

  /// Whether the reader has reached a high watermark, which means that no transaction was open.
  [[nodiscard]] bool is_at_end() const { return is_at_end_; }
  [[nodiscard]] const CommittedView& view() const { return view_; }
  [[nodiscard]] std::string describe() const;

 private:
  void fetch();
  void take(const kafka::FetchResponse::PartitionData& data);
  void see(ByteView key, ByteView value);

  ClusterClient client_;
  TransactionOracle& oracle_;
  const PartitionIndex partition_;
  NodeId node_ = kNoNode;
  Offset next_{0};
  CommittedView view_;
  bool is_at_end_ = false;
};

}  // namespace millrace::sim
