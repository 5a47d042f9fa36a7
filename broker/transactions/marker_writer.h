#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <variant>

#include "broker/partition/messages.h"
#include "broker/shard_context.h"
#include "broker/transactions/messages.h"

namespace millrace::broker {

class GroupHost;

/// Appends transaction markers to the partitions of one shard, for coordinators and for operators,
/// and responds when a marker is committed. It also passes the markers of __consumer_offsets to the
/// group coordinators, in the order of the log. Owned by the TransactionHost.
class MarkerWriter {
 public:
  /// Both arguments outlive the writer.
  MarkerWriter(ShardContext& shard, GroupHost& groups) : shard_(shard), groups_(groups) {}

  /// Appends the marker that a coordinator has sent. Requires: the message's body is a WriteMarker.
  void on_marker_request(NodeId from, const TransactionMessage& message);
  void abort(const AbortTransactionRequest& request);
  void on_appended(const AppendResponse& response);

 private:
  using CoordinatorRequest = std::pair<NodeId, TransactionMessage>;
  struct PendingMarker {
    TopicPartitionId id;
    LeaderEpoch leader_epoch;
    WriteMarker write;
    std::variant<CoordinatorRequest, AbortTransactionRequest> request;
  };

  void append(PendingMarker marker);
  void respond(const PendingMarker& marker, AppendResponse result);

  ShardContext& shard_;
  GroupHost& groups_;
  TokenSource tokens_{TokenOwner::kMarkerWriter};
  std::map<std::uint64_t, PendingMarker> pending_;  // by the token of the append
};

}  // namespace millrace::broker
