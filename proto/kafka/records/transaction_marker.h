#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/bytes.h"
#include "base/ids.h"
#include "proto/kafka/records/batch_header.h"

/// The control batch that ends a transaction in one partition: docs/formats/transactions.md.
namespace millrace::kafka {

struct ProducerIdAndEpoch {
  ProducerId id = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  friend bool operator==(const ProducerIdAndEpoch&, const ProducerIdAndEpoch&) = default;
};

struct TransactionMarker {
  ProducerIdAndEpoch producer;
  bool is_commit = false;
  LeaderEpoch coordinator_epoch = kNoLeaderEpoch;  // of its partition of __transaction_state
  friend bool operator==(const TransactionMarker&, const TransactionMarker&) = default;
};

inline constexpr std::size_t kMarkerBytes = 78;

SharedBytes build_marker(const TransactionMarker& marker, TimestampMs now);

/// Returns nothing if the batch is not a marker, or if compaction has removed the marker's record.
/// `batch` is the whole batch.
std::optional<TransactionMarker> read_marker(const BatchHeader& header, ByteView batch);

}  // namespace millrace::kafka
