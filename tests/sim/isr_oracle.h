#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "controller/metadata/command.h"
#include "controller/metadata/image.h"

namespace millrace::sim {

/// Checks which brokers may be in the ISR and the ELR, and which may lead: M10 and M11 of
/// docs/invariants.md. The MetadataOracle calls it once for each entry.
class IsrOracle {
 public:
  using OnViolation = std::function<void(const std::string&)>;
  explicit IsrOracle(OnViolation on_violation) : violated_(std::move(on_violation)) {}

  /// Records a request of a leader or a new process, which the controller may act on from now on.
  void on_asked(const controller::Command& command);
  /// The entry that leads from `before` to `after` changes or creates this partition.
  void on_partition(const controller::MetadataImage& before, const controller::MetadataImage& after,
                    const TopicPartitionId& id);
  /// The entry registers this broker process.
  void on_registered(const controller::MetadataImage& before,
                     const controller::MetadataImage& after,
                     const controller::BrokerRecord& broker);

 private:
  using State = std::tuple<TopicPartitionId, LeaderEpoch, PartitionEpoch>;
  using Member = std::pair<NodeId, BrokerEpoch>;

  void check_joined(const controller::MetadataImage& before, const TopicPartitionId& id,
                    const controller::Partition& was, const controller::Partition& is);
  void violated(const char* what, const TopicPartitionId& id, NodeId node) const;

  OnViolation violated_;
  std::map<State, std::set<Member>> proposed_;
  std::map<IncarnationId, std::set<TopicPartitionId>> lost_;
};

}  // namespace millrace::sim
