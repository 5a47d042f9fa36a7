#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "controller/metadata/command.h"
#include "controller/metadata/image.h"

namespace millrace::sim {

/// Knows who may be in ISR and ELR, and who may lead: M10 and M11 of docs/invariants.md. Told by
/// the MetadataOracle, of each entry once.
class IsrOracle {
 public:
  using OnViolation = std::function<void(const std::string&)>;
  explicit IsrOracle(OnViolation on_violation) : violated_(std::move(on_violation)) {}

  /// Whatever leaders and new processes say may be acted upon from now on.
  void on_asked(const controller::Command& command);
  /// The entry that leads from `before` to `after` changes this partition, or makes it.
  void on_partition(const controller::MetadataImage& before, const controller::MetadataImage& after,
                    const TopicPartitionId& id);
  /// It registers this process.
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
