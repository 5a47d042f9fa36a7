#include "controller/metadata/commands/bodies.h"
#include "controller/metadata/commands/parts.h"
#include "proto/command.pb.h"

namespace millrace::controller::commands {

namespace {

void fill_partition(const TopicPartitionId& from, pb::TopicPartition& to) {
  to.set_topic_id(bytes_of(from.topic_id));
  to.set_partition(from.partition.value());
}

Result<TopicPartitionId> read_partition(const pb::TopicPartition& from) {
  ASSIGN_OR_RETURN(const auto topic, uuid_of(from.topic_id()));
  return TopicPartitionId{TopicId(topic), PartitionIndex(from.partition())};
}

}  // namespace

void fill(const RegisterBroker& from, pb::Request& to) {
  auto& body = *to.mutable_register_broker();
  const auto& broker = from.broker;
  body.set_cluster_id(bytes_of(from.cluster_id));
  body.set_id(broker.id.value());
  body.set_rack(broker.rack);
  for (const auto& endpoint : broker.endpoints) fill_endpoint(endpoint, *body.add_endpoints());
  body.set_incarnation(bytes_of(broker.incarnation));
  body.set_directory(bytes_of(broker.directory));
  if (broker.peer) fill_endpoint(*broker.peer, *body.mutable_peer());
  body.set_version_min(broker.versions.min);
  body.set_version_max(broker.versions.max);
  for (const auto& id : from.lost) fill_partition(id, *body.add_lost());
}

Result<RegisterBroker> read_register_broker(const pb::Request& request) {
  const auto& from = request.register_broker();
  RegisterBroker command;
  auto& broker = command.broker;
  ASSIGN_OR_RETURN(command.cluster_id, uuid_of(from.cluster_id()));
  broker.id = NodeId(from.id());
  broker.rack = from.rack();
  RETURN_IF_ERROR(read_each(from.endpoints(), broker.endpoints, read_endpoint));
  ASSIGN_OR_RETURN(const auto incarnation, uuid_of(from.incarnation()));
  broker.incarnation = IncarnationId(incarnation);
  ASSIGN_OR_RETURN(const auto directory, uuid_of(from.directory()));
  broker.directory = DirectoryId(directory);
  if (from.has_peer()) {
    ASSIGN_OR_RETURN(broker.peer, read_endpoint(from.peer()));
  }
  ASSIGN_OR_RETURN(broker.versions.min, int16_of(from.version_min()));
  ASSIGN_OR_RETURN(broker.versions.max, int16_of(from.version_max()));
  RETURN_IF_ERROR(read_each(from.lost(), command.lost, read_partition));
  return command;
}

void fill(const UnfenceBroker& from, pb::Request& to) {
  auto& body = *to.mutable_unfence_broker();
  body.set_id(from.id.value());
  body.set_incarnation(bytes_of(from.incarnation));
  for (const auto& id : from.lost) fill_partition(id, *body.add_lost());
}

Result<UnfenceBroker> read_unfence_broker(const pb::Request& request) {
  const auto& from = request.unfence_broker();
  ASSIGN_OR_RETURN(const auto incarnation, uuid_of(from.incarnation()));
  UnfenceBroker command{NodeId(from.id()), IncarnationId(incarnation), {}};
  RETURN_IF_ERROR(read_each(from.lost(), command.lost, read_partition));
  return command;
}

void fill(const BrokerHeartbeat& from, pb::Request& to) {
  auto& body = *to.mutable_broker_heartbeat();
  body.set_id(from.id.value());
  body.set_epoch(from.epoch.value());
  body.set_metadata_end(from.metadata_end.value());
  body.set_wants_shutdown(from.wants_shutdown);
  body.set_sync_time_us(static_cast<std::uint32_t>(from.sync_time.count()));
  body.set_is_disk_slow(from.is_disk_slow);
  for (const NodeId id : from.unreachable) body.add_unreachable(id.value());
}

Result<BrokerHeartbeat> read_broker_heartbeat(const pb::Request& request) {
  const auto& from = request.broker_heartbeat();
  return BrokerHeartbeat{NodeId(from.id()),
                         BrokerEpoch(from.epoch()),
                         Offset(from.metadata_end()),
                         from.wants_shutdown(),
                         std::chrono::microseconds(from.sync_time_us()),
                         from.is_disk_slow(),
                         std::vector<NodeId>(from.unreachable().begin(), from.unreachable().end())};
}

void fill(const ReportBrokerDeath& from, pb::Request& to) {
  to.mutable_report_broker_death()->set_id(from.id.value());
  to.mutable_report_broker_death()->set_incarnation(bytes_of(from.incarnation));
}

Result<ReportBrokerDeath> read_report_broker_death(const pb::Request& request) {
  const auto& from = request.report_broker_death();
  ASSIGN_OR_RETURN(const auto incarnation, uuid_of(from.incarnation()));
  return ReportBrokerDeath{NodeId(from.id()), IncarnationId(incarnation)};
}

void fill(const UnregisterBroker& from, pb::Request& to) {
  to.mutable_unregister_broker()->set_id(from.id.value());
}

Result<UnregisterBroker> read_unregister_broker(const pb::Request& request) {
  const auto& from = request.unregister_broker();
  return UnregisterBroker{NodeId(from.id())};
}

void fill(const AllocateProducerIds& from, pb::Request& to) {
  to.mutable_allocate_producer_ids()->set_broker(from.broker.value());
  to.mutable_allocate_producer_ids()->set_epoch(from.epoch.value());
}

Result<AllocateProducerIds> read_allocate_producer_ids(const pb::Request& request) {
  const auto& from = request.allocate_producer_ids();
  return AllocateProducerIds{NodeId(from.broker()), BrokerEpoch(from.epoch())};
}

void fill(const ReportUnreadable& from, pb::Request& to) {
  auto& body = *to.mutable_report_unreadable();
  body.set_broker(from.broker.value());
  body.set_epoch(from.epoch.value());
  for (const auto& id : from.partitions) fill_partition(id, *body.add_partitions());
  for (const auto& [id, epoch] : from.scrubbed_in) {
    auto& scrubbed = *body.add_scrubbed();
    fill_partition(id, *scrubbed.mutable_partition());
    scrubbed.set_leader_epoch(epoch.value());
  }
}

Result<ReportUnreadable> read_report_unreadable(const pb::Request& request) {
  const auto& from = request.report_unreadable();
  ReportUnreadable command{NodeId(from.broker()), BrokerEpoch(from.epoch()), {}};
  RETURN_IF_ERROR(read_each(from.partitions(), command.partitions, read_partition));
  for (const auto& each : from.scrubbed()) {
    ASSIGN_OR_RETURN(const auto id, read_partition(each.partition()));
    command.scrubbed_in[id] = LeaderEpoch(each.leader_epoch());
  }
  return command;
}

}  // namespace millrace::controller::commands
