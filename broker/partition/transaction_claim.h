#pragma once

#include <string>

#include "base/ids.h"
#include "proto/kafka/records/transaction_marker.h"

namespace millrace::broker {

/// The transaction that a batch claims to belong to, and the coordinator that can verify the claim.
struct TransactionClaim {
  std::string transactional_id;
  TopicPartitionId coordinator;  // of __transaction_state
  NodeId coordinator_node = kNoNode;
  bool adds_partition = false;  // transaction version 2: the coordinator has to add the partition
};

/// Identifies the producer and the transaction on whose behalf a coordinator writes records, as for
/// TxnOffsetCommit.
struct TransactionalWrite {
  kafka::ProducerIdAndEpoch producer;
  TransactionClaim claim;
};

}  // namespace millrace::broker
