#include "controller/metadata/commands/bodies.h"
#include "proto/command.pb.h"

namespace millrace::controller::commands {

void fill(const MovePartitions& from, pb::Request& to) {
  auto& body = *to.mutable_move_partitions();
  body.set_keep_factor(!from.may_change_factor);
  if (from.throttle) body.set_throttle(*from.throttle);
  for (const auto& move : from.partitions) {
    auto& added = *body.add_partitions();
    added.set_topic(move.topic);
    added.set_takes_back(!move.replicas.has_value());
    added.mutable_to()->set_partition(move.partition.value());
    for (const auto id : move.replicas.value_or(std::vector<NodeId>()))
      added.mutable_to()->add_replicas(id.value());
  }
}

Result<MovePartitions> read_move_partitions(const pb::Request& request) {
  const auto& from = request.move_partitions();
  MovePartitions command;
  command.may_change_factor = !from.keep_factor();
  if (from.has_throttle()) command.throttle = std::max<std::int64_t>(0, from.throttle());
  for (const auto& each : from.partitions()) {
    MovePartition move{each.topic(), PartitionIndex(each.to().partition()), std::nullopt};
    if (!each.takes_back()) {
      auto& replicas = move.replicas.emplace();
      for (const auto id : each.to().replicas()) replicas.emplace_back(id);
    }
    command.partitions.push_back(std::move(move));
  }
  return command;
}

void fill(const ElectLeaders& from, pb::Request& to) {
  auto& body = *to.mutable_elect_leaders();
  body.set_is_unclean(from.is_unclean);
  for (const auto& each : from.partitions) {
    auto& added = *body.add_partitions();
    added.set_topic(each.topic);
    added.set_partition(each.partition.value());
  }
}

Result<ElectLeaders> read_elect_leaders(const pb::Request& request) {
  const auto& from = request.elect_leaders();
  ElectLeaders command{{}, from.is_unclean()};
  for (const auto& each : from.partitions())
    command.partitions.push_back({each.topic(), PartitionIndex(each.partition())});
  return command;
}

}  // namespace millrace::controller::commands
