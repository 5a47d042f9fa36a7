#pragma once

#include "broker/partition/messages.h"
#include "broker/partition/verification.h"

/// What a leader checks before it appends a transactional batch or a marker.
namespace millrace::broker {

/// Whether a transactional batch has to wait for verification by its transaction coordinator.
/// Returns false if the transaction is already open in this log, if the log would reject the batch,
/// or if the batch is a duplicate.
[[nodiscard]] bool needs_verification(const storage::ProducerState& producers,
                                      const TransactionVerification& verification,
                                      const kafka::BatchHeader& header);
/// Fails if the batch cannot be queued for verification: the queue is full, or the batch has
/// arrived ahead of its producer's first batch.
[[nodiscard]] Status check_may_wait(const storage::ProducerState& producers,
                                    const TransactionVerification& verification,
                                    const AppendRequest& request);
/// Fails for a marker of an earlier transaction or of a fenced coordinator.
[[nodiscard]] Status check_marker(const storage::ProducerState& producers,
                                  const WriteMarker& write);
/// Returns the producer's error for a failed verification. Temporary failures become
/// NOT_ENOUGH_REPLICAS, which every producer retries.
Error error_of_verification(kafka::KafkaError error);

}  // namespace millrace::broker
