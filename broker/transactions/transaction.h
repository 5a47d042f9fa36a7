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

/// The state of one transactional id, and the transition for each request. Pure functions. The
/// table of states is in docs/formats/transactions.md.
namespace millrace::broker {

/// The numeric values are stored in __transaction_state.
enum class TransactionState : std::int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,
  kPrepareAbort = 3,
  kCompleteCommit = 4,
  kCompleteAbort = 5,
};
/// Returns Kafka's name for the state.
std::string_view name_of(TransactionState state);

/// The highest epoch that a producer gets. The epoch above is reserved for the markers of the last
/// transaction with that producer id.
inline constexpr ProducerEpoch kProducerEpochMax{INT16_MAX - 1};

/// Maps each partition to the name of its topic.
using TransactionPartitions = std::map<TopicPartitionId, std::string>;

struct Transaction {
  TransactionState state = TransactionState::kEmpty;
  kafka::ProducerIdAndEpoch producer;
  /// The producer before the last epoch bump. The client may have missed the response, and may
  /// repeat its request with this epoch. Unset once another producer has taken over, or the next
  /// transaction has begun.
  kafka::ProducerIdAndEpoch previous;
  ProducerId next_producer_id = kNoProducerId;  // set while ending, if the epochs are exhausted
  bool has_new_epoch = false;                   // see WriteMarker
  std::int32_t timeout_ms = 0;
  TimestampMs started_at = kNoTimestamp;
  TimestampMs changed_at = kNoTimestamp;
  TransactionPartitions partitions;

  [[nodiscard]] bool is_ongoing() const { return state == TransactionState::kOngoing; }
  /// Whether the outcome is decided, and the markers are being written.
  [[nodiscard]] bool is_ending() const {
    return state == TransactionState::kPrepareCommit || state == TransactionState::kPrepareAbort;
  }
  /// Returns the producer id and epoch that the client continues with.
  [[nodiscard]] kafka::ProducerIdAndEpoch next_producer() const;

  friend bool operator==(const Transaction&, const Transaction&) = default;
};

/// An InitProducerId request. `unused_id` is a producer id that was never assigned, in case the
/// producer needs a new id.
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
  bool raises_epoch = false;             // EndTxn version 5 bumps the producer epoch
  ProducerId unused_id = kNoProducerId;  // required at kProducerEpochMax
};
using TransactionRequest = std::variant<InitProducer, AddPartitions, EndTransaction>;

struct TransactionDecision {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  /// The state to store before the response. A repeated InitProducer or EndTransaction stores the
  /// same state again, so that a zombie coordinator, whose append fails, cannot respond with
  /// success.
  std::optional<Transaction> next{};
  /// If true, the coordinator does not respond yet, and calls decide() for the request again when
  /// the transaction in `next` has ended.
  bool is_decided_again = false;
};

/// Returns the error or the next state for `request`. `current` is null for an unknown
/// transactional id. Requires: the transaction is not ending.
TransactionDecision decide(const Transaction* current, const TransactionRequest& request,
                           TimestampMs now);
/// error_of_adding() checks an AddPartitions request, and add_partitions() applies it in place.
/// Together they do the work of decide() without copying the transaction.
kafka::KafkaError error_of_adding(const Transaction* current, const AddPartitions& request);
void add_partitions(Transaction& transaction, const AddPartitions& request, TimestampMs now);
/// Returns the state after the transaction has timed out. Requires: the transaction is ongoing.
Transaction timed_out(Transaction transaction, TimestampMs now);
/// Returns the transaction in CompleteCommit or CompleteAbort. Requires: the transaction is ending,
/// and all its markers are committed.
Transaction completed(Transaction transaction, TimestampMs now);

}  // namespace millrace::broker
