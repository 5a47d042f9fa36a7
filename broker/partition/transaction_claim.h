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

/// The producer and transaction of a TxnOffsetCommit. The group coordinator appends the offsets to
/// __consumer_offsets as part of this transaction, so they take effect only if it commits.
struct TransactionalWrite {
  kafka::ProducerIdAndEpoch producer;
  TransactionClaim claim;
};

}  // namespace millrace::broker
