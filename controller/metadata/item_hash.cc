#include "controller/metadata/item_hash.h"

#include "controller/metadata/codec.h"

namespace millrace::controller {

std::uint64_t hash_of_end(Offset end) {
  return ItemHash(ItemKind::kEnd).add(end.value()).value();
}

std::uint64_t hash_of_cluster(const Uuid& cluster_id) {
  return ItemHash(ItemKind::kCluster).add(cluster_id).value();
}

std::uint64_t hash_of_history(const Uuid& history_id) {
  return ItemHash(ItemKind::kHistory).add(history_id).value();
}

std::uint64_t hash_of_producer_ids(ProducerId next) {
  return ItemHash(ItemKind::kProducerIds).add(next.value()).value();
}

std::uint64_t hash_of_config(const TopicId& topic, std::string_view name, std::string_view value) {
  return ItemHash(ItemKind::kConfig).add(topic.uuid()).add(name).add(value).value();
}

std::uint64_t hash_of_broker_config(NodeId broker, std::string_view name, std::string_view value) {
  return ItemHash(ItemKind::kBrokerConfig).add(broker.value()).add(name).add(value).value();
}

std::uint64_t hash_of_group_config(std::string_view group, std::string_view name,
                                   std::string_view value) {
  return ItemHash(ItemKind::kGroupConfig).add(group).add(name).add(value).value();
}

std::uint64_t hash_of_topic_size(const TopicId& id, std::uint64_t partitions) {
  return ItemHash(ItemKind::kTopicSize).add(id.uuid()).add(partitions).value();
}

std::uint64_t hash_of_feature(std::string_view name, std::int16_t level) {
  return ItemHash(ItemKind::kFeature).add(name).add(level).value();
}

std::uint64_t hash_of(const Broker& broker) {
  ItemHash hash(ItemKind::kBroker);
  hash.add(broker.id.value()).add(std::string_view(broker.rack)).add(broker.epoch.value());
  hash.add(broker.incarnation.uuid()).add(broker.directory.uuid());
  hash.add(static_cast<std::uint8_t>(broker.fenced));
  hash.add(broker.versions.min).add(broker.versions.max);
  hash.add(static_cast<std::uint32_t>(broker.endpoints.size()));
  for (const auto& endpoint : broker.endpoints) hash.add(endpoint);
  hash.add(static_cast<std::uint8_t>(broker.peer.has_value()));
  if (broker.peer) hash.add(*broker.peer);
  return hash.value();
}

std::uint64_t hash_of_topic(const TopicId& id, std::string_view name, Offset created_at) {
  return ItemHash(ItemKind::kTopic).add(id.uuid()).add(name).add(created_at.value()).value();
}

std::uint64_t hash_of(const TopicPartitionId& id, const Partition& state, Offset created_at) {
  ItemHash hash(ItemKind::kPartition);
  hash.add(id.topic_id.uuid()).add(id.partition.value()).add(created_at.value());
  hash.add_nodes(state.replicas).add_nodes(state.isr).add(state.leader.value());
  hash.add(state.leader_epoch.value()).add(state.partition_epoch.value());
  hash.add(static_cast<std::uint32_t>(state.directories.size()));
  for (const auto& directory : state.directories) hash.add(directory.uuid());
  // What version 1 does not know is not hashed where it says nothing: nodes of both agree.
  if (!state.elr.empty() || state.min_isr != 1) hash.add_nodes(state.elr).add(state.min_isr);
  if (state.adding != 0 || state.removing != 0) hash.add(state.adding).add(state.removing);
  if (state.throttle != 0) hash.add(state.throttle);
  return hash.value();
}

std::uint64_t hash_of(const Topic& topic) {
  auto hash = hash_of_topic(topic.id, topic.name, topic.created_at);
  for (const auto& [name, value] : topic.configs) hash += hash_of_config(topic.id, name, value);
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    const PartitionIndex index(static_cast<std::int32_t>(i));
    hash += hash_of({topic.id, index}, topic.partitions[i], topic.partitions_created_at[i]);
  }
  return hash + hash_of_subjects(topic);
}

std::uint64_t hash_of_record(const MetadataRecord& record) {
  return ItemHash(ItemKind::kEncodedRecord).add(as_text(encode({record}))).value();
}

}  // namespace millrace::controller
