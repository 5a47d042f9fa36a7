#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/partition/messages.h"

namespace millrace::broker {

/// The transactional batches of one partition that wait until their coordinator confirms that the
/// partition belongs to the transaction (KIP-890). Without this check, a batch that was delayed
/// past the abort would open a hanging transaction. Owned by the LeaderRole.
///
/// Invariants:
///  1. A producer's batches leave the queue in the order of their arrival.
///  2. Each producer with queued batches has one request in flight, for the epoch of its first
///     batch.
class TransactionVerification {
 public:
  /// A request to verify a producer's transaction, for the coordinator that `claim` names.
  struct Request {
    SessionNumber number;
    TransactionClaim claim;
    kafka::ProducerIdAndEpoch producer;
  };

  [[nodiscard]] bool has_queued(ProducerId producer) const { return queues_.contains(producer); }
  [[nodiscard]] bool has_room() const;
  /// Queues a batch until its transaction is verified. Requires: `batch.transaction` is set.
  void enqueue(AppendRequest batch, MonotonicTime now);
  /// Issues a new request for the producer's queued batches; responses to earlier ones are ignored.
  void restart_verification(ProducerId producer);

  /// Removes and returns the batches that request `number` covers; none if the request is outdated.
  std::vector<AppendRequest> take_batches_for(SessionNumber number, MonotonicTime now);
  /// Removes and returns the batches whose verification has timed out by `now`.
  std::vector<AppendRequest> take_expired(MonotonicTime now);
  std::vector<Request> take_requests() { return std::exchange(requests_, {}); }

  /// Remembers a rejected batch for overtakes_rejected(). A producer that is unknown to the log may
  /// begin with any sequence number. If its first batch was rejected, its second batch, which is
  /// already in flight, must not be accepted as the first.
  void record_rejected(const kafka::BatchHeader& header, MonotonicTime now);
  [[nodiscard]] bool overtakes_rejected(const kafka::BatchHeader& header) const;

  [[nodiscard]] bool empty() const { return queues_.empty() && rejected_.empty(); }

 private:
  struct ProducerQueue {
    std::vector<AppendRequest> batches;
    SessionNumber request_number;
    MonotonicTime deadline;
  };
  struct RejectedBatch {
    ProducerEpoch epoch;
    Sequence sequence;
    MonotonicTime until;
  };

  void issue_request(ProducerQueue& queue);

  std::map<ProducerId, ProducerQueue> queues_;
  std::map<ProducerId, RejectedBatch> rejected_;
  std::size_t queued_bytes_ = 0;
  std::uint64_t last_request_ = 0;
  std::vector<Request> requests_;
};

}  // namespace millrace::broker
