#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "proto/kafka/errors/kafka_error.h"
#include "proto/kafka/records/transaction_marker.h"

/// The messages between a transaction coordinator and the leader of a partition: the bodies of a
/// TransactionMessage.
namespace millrace::broker {

/// Requests that a partition's leader append a transaction marker. The response is MarkerWritten.
struct WriteMarker {
  kafka::TransactionMarker marker;
  /// The transaction's records have an older producer epoch than the marker, so records with the
  /// marker's epoch belong to the next transaction.
  bool has_new_epoch = false;
  friend bool operator==(const WriteMarker&, const WriteMarker&) = default;
};
struct MarkerWritten {
  bool is_done = false;  // the marker is committed or no longer needed; if false, send it again
  friend bool operator==(const MarkerWritten&, const MarkerWritten&) = default;
};

/// Requests that the transaction coordinator verify that the sending partition belongs to the
/// producer's ongoing transaction (KIP-890). The response is PartitionVerified.
struct VerifyPartition {
  std::string transactional_id;
  kafka::ProducerIdAndEpoch producer;
  bool adds = false;  // add the partition if it is not in the transaction yet
  friend bool operator==(const VerifyPartition&, const VerifyPartition&) = default;
};
struct PartitionVerified {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  friend bool operator==(const PartitionVerified&, const PartitionVerified&) = default;
};

using TransactionBody =
    std::variant<WriteMarker, MarkerWritten, VerifyPartition, PartitionVerified>;

}  // namespace millrace::broker
