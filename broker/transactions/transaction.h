#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "base/ids.h"
#include "proto/kafka/errors/kafka_error.h"
#include "proto/kafka/records/transaction_marker.h"

/// The state of one transactional id, and what each request makes of it. Pure. The table of states
/// is in docs/formats/transactions.md.
namespace millrace::broker {

/// With the numbers that are stored.
enum class TransactionState : std::int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,
  kPrepareAbort = 3,
  kCompleteCommit = 4,
  kCompleteAbort = 5,
};
/// Kafka's name.
std::string_view name_of(TransactionState state);

/// The last epoch that a producer gets. The one above is for the markers that end its use.
inline constexpr ProducerEpoch kProducerEpochMax{INT16_MAX - 1};

/// With the names of their topics.
using TransactionPartitions = std::map<TopicPartitionId, std::string>;

struct Transaction {
  TransactionState state = TransactionState::kEmpty;
  kafka::ProducerIdAndEpoch producer;
  /// Who has had its epoch raised and may not have heard: it may repeat its request. Unset once
  /// another producer has taken over, or the next transaction has begun.
  kafka::ProducerIdAndEpoch previous;
  ProducerId next_producer_id = kNoProducerId;  // when the epochs are used up; while it is ending
  bool has_new_epoch = false;                   // see WriteMarker
  std::int32_t timeout_ms = 0;
  TimestampMs started_at = kNoTimestamp;
  TimestampMs changed_at = kNoTimestamp;
  TransactionPartitions partitions;

  [[nodiscard]] bool is_ongoing() const { return state == TransactionState::kOngoing; }
  /// Its outcome is decided, and its markers are being written.
  [[nodiscard]] bool is_ending() const {
    return state == TransactionState::kPrepareCommit || state == TransactionState::kPrepareAbort;
  }
  /// What the client goes on with.
  [[nodiscard]] kafka::ProducerIdAndEpoch next_producer() const;

  friend bool operator==(const Transaction&, const Transaction&) = default;
};

/// `unused_id` is a producer id that nobody has had, in case one is needed.
struct InitProducer {
  kafka::ProducerIdAndEpoch expected;  // unset: a new instance, which fences the last one
  std::int32_t timeout_ms = 0;
  ProducerId unused_id = kNoProducerId;
};
struct AddPartitions {
  kafka::ProducerIdAndEpoch producer;
  TransactionPartitions partitions;
  bool only_verifies = false;
};
struct EndTransaction {
  kafka::ProducerIdAndEpoch producer;
  bool is_commit = false;
  bool raises_epoch = false;             // EndTxn 5
  ProducerId unused_id = kNoProducerId;  // required at kProducerEpochMax
};
using TransactionRequest = std::variant<InitProducer, AddPartitions, EndTransaction>;

struct TransactionDecision {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  /// Stored before the answer. A repeated InitProducer or EndTransaction stores what is there
  /// again: a coordinator that was replaced without knowing must not confirm it.
  std::optional<Transaction> next{};
  bool is_decided_again = false;  // no answer yet: the request is decided again when `next` ended
};

/// `current` is null for an unknown id. Requires: it is not ending.
TransactionDecision decide(const Transaction* current, const TransactionRequest& request,
                           TimestampMs now);
/// decide() for AddPartitions in two steps, without a copy of the transaction.
kafka::KafkaError error_of_adding(const Transaction* current, const AddPartitions& request);
void add_partitions(Transaction& transaction, const AddPartitions& request, TimestampMs now);
/// Requires: it is ongoing.
Transaction timed_out(Transaction transaction, TimestampMs now);
/// Requires: it is ending, and all its markers are committed.
Transaction completed(Transaction transaction, TimestampMs now);

}  // namespace millrace::broker
