#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "base/clock.h"
#include "broker/replication/messages.h"
#include "broker/transactions/transaction.h"
#include "controller/metadata/image.h"

namespace millrace::broker {

/// Sends the markers of one coordinator's ending transactions to the leaders of their partitions,
/// and retries until each is committed. Owned by the ActiveTransactionCoordinator.
///
/// If a marker is resent, only the response to the last attempt counts. Attempts arrive in order,
/// so no attempt is still in flight when the producer's next transaction begins; a late marker
/// would end that transaction.
class MarkerSender {
 public:
  /// `id` and `epoch` are the coordinator's partition of __transaction_state and its leader epoch.
  MarkerSender(const TopicPartitionId& id, LeaderEpoch epoch) : id_(id), epoch_(epoch) {}

  /// Sends a marker to each partition of the transaction. Requires: the transaction is ending
  /// (PrepareCommit or PrepareAbort).
  void add(const std::string& transactional_id, const Transaction& transaction,
           const controller::MetadataImage& image, MonotonicTime now);
  void on_response(SessionNumber number, const MarkerWritten& answer, MonotonicTime now);
  /// Called when the replication stream to `node` has reconnected: markers or their responses may
  /// have been lost. The next resend() sends the markers for that node again.
  void on_stream_changed(NodeId node);
  /// Resends the markers that have timed out, or whose partition has a new leader epoch.
  void resend(const controller::MetadataImage& image, MonotonicTime now);

  std::vector<std::pair<NodeId, TransactionMessage>> take_messages() {
    return std::exchange(messages_, {});
  }
  /// Returns the transactional ids whose markers are all committed.
  std::vector<std::string> take_done() { return std::exchange(done_, {}); }
  [[nodiscard]] std::size_t size() const { return sent_.size(); }

 private:
  using Missing = std::map<std::string, std::size_t>;
  struct Marker {
    Missing::iterator transaction;
    TopicPartitionId partition;
    WriteMarker write;
    Backoff timeout;
    NodeId leader = kNoNode;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    MonotonicTime resend_at{};
  };

  void send(Marker marker, const controller::MetadataImage& image, MonotonicTime now);
  void count_done(Missing::iterator transaction);

  TopicPartitionId id_;
  LeaderEpoch epoch_;
  Missing missing_;                       // the number of uncommitted markers, by transactional id
  std::map<SessionNumber, Marker> sent_;  // by the request number of the last attempt
  std::uint64_t last_number_ = 0;
  std::vector<std::pair<NodeId, TransactionMessage>> messages_;
  std::vector<std::string> done_;
};

}  // namespace millrace::broker
