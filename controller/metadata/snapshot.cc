#include "controller/metadata/snapshot.h"

#include "controller/metadata/item_hash.h"

namespace millrace::controller {
namespace {

/// Cuts a run of records into transactions.
class Cutter {
 public:
  void add(MetadataRecord record) {
    if (out_.empty() || out_.back().size() >= kSnapshotRecordsMax) out_.emplace_back();
    out_.back().push_back(std::move(record));
  }
  std::vector<MetadataTransaction> take() { return std::move(out_); }

 private:
  std::vector<MetadataTransaction> out_;
};

void add_configs(const std::optional<TopicId>& topic, const SettingMap& configs, Cutter& out) {
  for (const auto& [name, value] : configs) out.add(ConfigRecord{topic, name, value});
}

void add_topic(const Topic& topic, Cutter& out) {
  out.add(TopicRecord{topic.id, topic.name, topic.created_at});
  add_configs(topic.id, topic.configs, out);
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    out.add(PartitionRecord{{topic.id, PartitionIndex(static_cast<std::int32_t>(i))},
                            topic.partitions[i],
                            topic.partitions_created_at[i]});
  }
  if (topic.mirrored) out.add(MirroredTopicRecord{topic.id, *topic.mirrored});
}

void add_broker(const Broker& broker, Cutter& out) {
  out.add(BrokerRecord{broker.id, broker.rack, broker.endpoints, broker.incarnation,
                       broker.directory, Offset(broker.epoch.value()), broker.peer,
                       broker.versions});
  out.add(BrokerFenceRecord{broker.id, broker.fenced});
}

}  // namespace

std::vector<MetadataTransaction> records_of(const MetadataImage& image) {
  Cutter out;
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
  for (const auto& acl : *image.acls()) out.add(AclRecord{acl});
  for (const auto& [id, credential] : *image.scram_credentials())
    out.add(ScramRecord{id, credential});
  if (image.had_scram_credentials() && image.scram_credentials()->empty()) out.add(ScramRecord());
  for (const auto& [id, value] : *image.quotas()) out.add(QuotaRecord{id, value});
  for (const auto& [name, mirror] : *image.mirrors()) out.add(MirrorRecord{name, mirror});
  for (const auto& [id, broker] : image.brokers()) add_broker(broker, out);
  for (const auto* topic : image.topics()) add_topic(*topic, out);
  if (!image.tier_store().is_zero()) out.add(TierStoreRecord{image.tier_store()});
  for (const auto& [id, state] : image.tiers()) out.add(TierRecord{id, state});
  for (BackupRecord& record : image.backups().records()) out.add(std::move(record));
  return out.take();
}

void append_topic_records(const MetadataImage& image, const Topic& topic, MetadataTransaction& to) {
  Cutter out;
  add_topic(topic, out);
  for (MetadataTransaction& part : out.take()) std::ranges::move(part, std::back_inserter(to));
  for (auto tier = image.tiers().lower_bound({topic.id, PartitionIndex(0)});
       tier != image.tiers().end() && tier->first.topic_id == topic.id; ++tier)
    to.emplace_back(TierRecord{tier->first, tier->second});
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
  for (const auto& acl : *image.acls()) hash += hash_of(acl);
  for (const auto& [id, credential] : *image.scram_credentials()) hash += hash_of(id, credential);
  if (image.had_scram_credentials()) hash += hash_of_past_users();
  for (const auto& [id, value] : *image.quotas()) hash += hash_of(id, value);
  for (const auto& [name, mirror] : *image.mirrors()) hash += hash_of(name, mirror);
  for (const auto& [id, broker] : image.brokers()) hash += hash_of(broker);
  for (const auto* topic : image.topics()) hash += hash_of(*topic);
  if (!image.tier_store().is_zero()) hash += hash_of(TierStoreRecord{image.tier_store()});
  for (const auto& [id, state] : image.tiers()) hash += hash_of(id, state);
  for (const BackupRecord& record : image.backups().records()) hash += hash_of(record);
  return hash;
}

}  // namespace millrace::controller
