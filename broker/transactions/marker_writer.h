#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "broker/coordination/tokens.h"
#include "broker/shard_output.h"

namespace millrace::broker {

class GroupHost;

/// Appends markers to the partitions of one shard, for coordinators and operators, and answers when
/// they are committed. Those of __consumer_offsets also reach the groups, in the order of the log.
/// Owned by the Shard.
class MarkerWriter {
 public:
  /// `groups` outlives it.
  MarkerWriter(ShardIndex self, GroupHost& groups, ShardOutput& output)
      : self_(self), groups_(groups), output_(output) {}

  void begin(Now now) { now_ = now; }
  /// Requires: its body is a WriteMarker.
  void on_message(NodeId from, const TransactionMessage& message);
  void on_ask(const AbortTransactionRequest& ask);
  void on(const AppendResponse& outcome);

 private:
  using FromCoordinator = std::pair<NodeId, TransactionMessage>;
  struct Writing {
    TopicPartitionId id;
    LeaderEpoch leader_epoch;
    WriteMarker write;
    std::variant<FromCoordinator, AbortTransactionRequest> asked;
  };

  void write(Writing writing);
  void answer(const Writing& writing, AppendResponse outcome);

  const ShardIndex self_;
  GroupHost& groups_;
  ShardOutput& output_;
  Now now_{};
  Tokens tokens_{TokenOwner::kMarkers};
  std::map<std::uint64_t, Writing> writing_;
};

}  // namespace millrace::broker
