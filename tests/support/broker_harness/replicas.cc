#include "tests/support/broker_harness/replicas.h"

namespace millrace::sim {

void add_replicas(BrokerHarness& broker, NodeId leader) {
  controller::MetadataTransaction records;
  const auto self = *broker.image().broker(NodeId(1));
  for (const int number : {1, 2, 3}) {
    controller::BrokerRecord record;
    record.id = NodeId(number);
    record.rack = "az-" + std::to_string(number);
    record.endpoints = self.endpoints;
    record.incarnation = IncarnationId(Uuid({static_cast<std::uint8_t>(number)}));
    record.directory = DirectoryId(Uuid({static_cast<std::uint8_t>(number)}));
    records.push_back(record);
    records.push_back(controller::BrokerFenceRecord{NodeId(number), false});
  }
  const auto& topic = broker.topic("t");
  auto state = topic.partitions[0];
  state.replicas = {NodeId(1), NodeId(2), NodeId(3)};
  state.isr = {NodeId(1), NodeId(2)};
  state.directories.resize(3);
  if (state.leader != leader) state.leader_epoch = LeaderEpoch(state.leader_epoch.value() + 1);
  state.leader = leader;
  state.partition_epoch = PartitionEpoch(state.partition_epoch.value() + 1);
  records.push_back(controller::PartitionRecord{{topic.id, PartitionIndex(0)}, state});
  broker.commit(records);
}

}  // namespace millrace::sim
