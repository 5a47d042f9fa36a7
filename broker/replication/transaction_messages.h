#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "proto/kafka/errors/kafka_error.h"
#include "proto/kafka/records/transaction_marker.h"

/// What a transaction coordinator and the leader of a partition tell each other: the bodies of a
/// TransactionMessage.
namespace millrace::broker {

/// Answered by MarkerWritten.
struct WriteMarker {
  kafka::TransactionMarker marker;
  /// The records of its transaction have an older epoch, so those with its own are of the next one.
  bool has_new_epoch = false;
  friend bool operator==(const WriteMarker&, const WriteMarker&) = default;
};
struct MarkerWritten {
  bool is_done = false;  // it is committed, or not needed any more; otherwise send it again
  friend bool operator==(const MarkerWritten&, const MarkerWritten&) = default;
};

/// Whether the sender belongs to the producer's ongoing transaction (KIP-890). Answered by
/// PartitionVerified.
struct VerifyPartition {
  std::string transactional_id;
  kafka::ProducerIdAndEpoch producer;
  bool adds = false;  // if it does not, add it
  friend bool operator==(const VerifyPartition&, const VerifyPartition&) = default;
};
struct PartitionVerified {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  friend bool operator==(const PartitionVerified&, const PartitionVerified&) = default;
};

using TransactionBody =
    std::variant<WriteMarker, MarkerWritten, VerifyPartition, PartitionVerified>;

}  // namespace millrace::broker
