#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "broker/coordination/tokens.h"
#include "broker/messages.h"

namespace millrace::broker {

class GroupHost;

/// Appends markers to the partitions of one shard, for coordinators and operators, and answers when
/// they are committed. Those of __consumer_offsets also reach the groups, in the order of the log.
/// Owned by the Shard.
class MarkerWriter {
 public:
  /// `groups` outlives it.
  MarkerWriter(ShardIndex self, GroupHost& groups) : self_(self), groups_(groups) {}

  void begin(Now now) { now_ = now; }
  /// Requires: its body is a WriteMarker.
  void on_message(NodeId from, const TransactionMessage& message);
  void on_ask(const AbortAsk& ask);
  void on(const AppendAnswer& outcome);

  std::vector<std::pair<ShardIndex, ShardMessage>> take_messages() {
    return std::exchange(messages_, {});
  }
  std::vector<std::pair<NodeId, TransactionMessage>> take_answers() {
    return std::exchange(answers_, {});
  }

 private:
  using FromCoordinator = std::pair<NodeId, TransactionMessage>;
  struct Writing {
    TopicPartitionId id;
    LeaderEpoch leader_epoch;
    WriteMarker write;
    std::variant<FromCoordinator, AbortAsk> asked;
  };

  void write(Writing writing);
  void answer(const Writing& writing, AppendAnswer outcome);

  const ShardIndex self_;
  GroupHost& groups_;
  Now now_{};
  Tokens tokens_{TokenOwner::kMarkers};
  std::map<std::uint64_t, Writing> writing_;
  std::vector<std::pair<ShardIndex, ShardMessage>> messages_;
  std::vector<std::pair<NodeId, TransactionMessage>> answers_;
};

}  // namespace millrace::broker
