#include "controller/metadata/snapshot.h"

#include "controller/metadata/item_hash.h"
#include "controller/metadata/subjects/snapshot_records.h"

namespace millrace::controller {
namespace {

template <class Records, class Scope>
void add_subjects(const Scope& scope, SnapshotRecords& out) {
  Records::for_each([&]<class Record>() {
    static_assert(IsInScope<Record, MetadataImage> || IsInScope<Record, Topic>,
                  "no snapshot would have it");
    if constexpr (IsInScope<Record, Scope>) Record::kKind.snapshot(scope, out);
  });
}

void add_configs(const std::optional<TopicId>& topic, const SettingMap& configs,
                 SnapshotRecords& out) {
  for (const auto& [name, value] : configs) out.add(ConfigRecord{topic, name, value});
}

void add_topic(const Topic& topic, SnapshotRecords& out) {
  out.add(TopicRecord{topic.id, topic.name, topic.created_at});
  add_configs(topic.id, topic.configs, out);
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    out.add(PartitionRecord{{topic.id, PartitionIndex(static_cast<std::int32_t>(i))},
                            topic.partitions[i],
                            topic.partitions_created_at[i]});
  }
  add_subjects<SubjectRecords>(topic, out);
}

void add_broker(const Broker& broker, SnapshotRecords& out) {
  out.add(BrokerRecord{broker.id, broker.rack, broker.endpoints, broker.incarnation,
                       broker.directory, Offset(broker.epoch.value()), broker.peer,
                       broker.versions});
  out.add(BrokerFenceRecord{broker.id, broker.fenced});
}

}  // namespace

std::vector<MetadataTransaction> records_of(const MetadataImage& image) {
  SnapshotRecords out;
  if (!image.cluster_id().is_zero())
    out.add(ClusterRecord{image.cluster_id(), image.full_cluster_id().text});
  if (!image.history_id().is_zero()) out.add(HistoryRecord{image.history_id()});
  out.add(ProducerIdsRecord{image.next_producer_id()});
  add_configs(std::nullopt, image.cluster_configs(), out);
  for (const auto& [id, configs] : image.broker_configs()) {
    for (const auto& [name, value] : configs) out.add(ConfigRecord{std::nullopt, name, value, id});
  }
  for (const auto& [group, configs] : image.group_configs()) {
    for (const auto& [name, value] : configs)
      out.add(ConfigRecord{std::nullopt, name, value, kNoNode, group});
  }
  for (const auto& [name, level] : image.features()) out.add(FeatureRecord{name, level});
  add_subjects<SubjectsBeforeTopics::As<RecordsOf>>(image, out);
  for (const auto& [id, broker] : image.brokers()) add_broker(broker, out);
  for (const auto* topic : image.topics()) add_topic(*topic, out);
  add_subjects<SubjectsAfterTopics::As<RecordsOf>>(image, out);
  return out.take();
}

void append_topic_records(const MetadataImage& image, const Topic& topic, MetadataTransaction& to) {
  SnapshotRecords out;
  add_topic(topic, out);
  snapshot_tiers_of(image, topic, out);
  for (MetadataTransaction& part : out.take()) std::ranges::move(part, std::back_inserter(to));
}

std::uint64_t state_hash(const MetadataImage& image) {
  return image.state_hash();
}

std::uint64_t computed_state_hash(const MetadataImage& image) {
  auto hash = hash_of_end(image.end_offset()) + hash_of_cluster(image.cluster_id()) +
              hash_of_producer_ids(image.next_producer_id());
  if (!image.history_id().is_zero()) hash += hash_of_history(image.history_id());
  for (const auto& [name, value] : image.cluster_configs()) {
    hash += hash_of_config(TopicId(), name, value);
  }
  for (const auto& [id, configs] : image.broker_configs()) {
    for (const auto& [name, value] : configs) hash += hash_of_broker_config(id, name, value);
  }
  for (const auto& [group, configs] : image.group_configs()) {
    for (const auto& [name, value] : configs) hash += hash_of_group_config(group, name, value);
  }
  for (const auto& [name, level] : image.features()) hash += hash_of_feature(name, level);
  for (const auto& [id, broker] : image.brokers()) hash += hash_of(broker);
  for (const auto* topic : image.topics()) hash += hash_of(*topic);
  return hash + hash_of_subjects(image);
}

}  // namespace millrace::controller
