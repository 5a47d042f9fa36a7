#pragma once

#include <map>
#include <optional>

#include "base/clock.h"
#include "base/random.h"
#include "controller/metadata/command.h"
#include "controller/metadata/image.h"

namespace millrace::sim {

/// Generates the ISR changes of a simulated node for the partitions that it leads. There are no
/// records: replicas catch up and fall behind at random. The leader knows each follower by the last
/// broker epoch that it saw, which may be stale.
///
/// Owner: the node's BrokerActor.
class PartitionLeader {
 public:
  PartitionLeader(NodeId self, Random random) : self_(self), random_(random) {}

  /// Returns the request that is due, if any. `epoch` is the node's broker epoch, `here` its image.
  std::optional<controller::AlterPartitions> next(BrokerEpoch epoch,
                                                  const controller::MetadataImage& here,
                                                  MonotonicTime now);

 private:
  std::vector<controller::IsrMember> members(const controller::Partition& state);

  const NodeId self_;
  Random random_;
  std::map<NodeId, BrokerEpoch> heard_;
  std::optional<MonotonicTime> last_;
};

}  // namespace millrace::sim
