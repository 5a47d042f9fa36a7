#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/replication/followers.h"
#include "controller/metadata/command.h"

namespace millrace::broker {

/// Batches the ISR changes that the leaders of one shard request from the controller. One command
/// is in flight at a time, and carries all queued changes. Owned by ShardReplication.
class IsrRequests {
 public:
  void add(controller::IsrChange change) { queued_.push_back(std::move(change)); }
  /// Returns the command to send now, if any. The caller passes its result to on_done().
  std::optional<controller::AlterPartitions> take_command(NodeId self, BrokerEpoch epoch);
  std::vector<IsrChangeResult> on_done(const controller::CommandResult& result);

 private:
  std::vector<controller::IsrChange> queued_;
  std::vector<controller::IsrChange> in_flight_;  // the changes of the command in flight
};

}  // namespace millrace::broker
