#include "controller/metadata/item_hash.h"

#include <bit>
#include <concepts>

#include "controller/metadata/codec.h"

namespace millrace::controller {
namespace {

/// The first thing hashed of an item: items of different kinds never look alike.
enum class Kind : std::uint8_t {
  kEnd = 0,
  kCluster = 1,
  kProducerIds = 2,
  kConfig = 3,
  kFeature = 4,
  kBroker = 5,
  kTopic = 6,
  kPartition = 7,
  kBrokerConfig = 8,
  kAcl = 9,
  kScramCredential = 10,
  kPastUsers = 11,
  kGroupConfig = 12,
  kTopicSize = 13,
  kMirror = 14,
  kMirroredTopic = 15,
  kQuota = 16,
  kHistory = 17,
  kTierStore = 18,
  kTier = 19,
  kBackup = 20,
};

/// FNV-1a of 64 bits over the bytes of the fields, then mixed: sums of plain FNV values of items
/// that differ in their last bytes would only differ in their low bits.
class ItemHash {
 public:
  explicit ItemHash(Kind kind) { byte(static_cast<std::uint8_t>(kind)); }

  template <std::integral T>
  ItemHash& add(T number) {
    const auto bits = static_cast<std::uint64_t>(number);
    for (unsigned shift = sizeof(T) * 8; shift != 0; shift -= 8) {
      byte(static_cast<std::uint8_t>(bits >> (shift - 8)));
    }
    return *this;
  }
  ItemHash& add(std::string_view text) {
    add(static_cast<std::uint32_t>(text.size()));
    for (const char c : text) byte(static_cast<std::uint8_t>(c));
    return *this;
  }
  ItemHash& add(const Uuid& id) {
    for (const auto each : id.bytes()) byte(each);
    return *this;
  }
  template <class Ids>
  ItemHash& add_nodes(const Ids& ids) {
    add(static_cast<std::uint32_t>(ids.size()));
    for (const auto id : ids) add(id.value());
    return *this;
  }
  ItemHash& add(const Endpoint& endpoint) {
    return add(endpoint.listener).add(endpoint.host).add(endpoint.port);
  }

  /// The end of SplitMix64.
  [[nodiscard]] std::uint64_t value() const {
    auto mixed = hash_;
    mixed = (mixed ^ (mixed >> 30)) * 0xbf58476d1ce4e5b9U;
    mixed = (mixed ^ (mixed >> 27)) * 0x94d049bb133111ebU;
    return mixed ^ (mixed >> 31);
  }

 private:
  void byte(std::uint8_t value) { hash_ = (hash_ ^ value) * 1099511628211U; }

  std::uint64_t hash_ = 14695981039346656037U;
};

}  // namespace

std::uint64_t hash_of_end(Offset end) {
  return ItemHash(Kind::kEnd).add(end.value()).value();
}

std::uint64_t hash_of_cluster(const Uuid& cluster_id) {
  return ItemHash(Kind::kCluster).add(cluster_id).value();
}

std::uint64_t hash_of_history(const Uuid& history_id) {
  return ItemHash(Kind::kHistory).add(history_id).value();
}

std::uint64_t hash_of_producer_ids(ProducerId next) {
  return ItemHash(Kind::kProducerIds).add(next.value()).value();
}

std::uint64_t hash_of_config(const TopicId& topic, std::string_view name, std::string_view value) {
  return ItemHash(Kind::kConfig).add(topic.uuid()).add(name).add(value).value();
}

std::uint64_t hash_of_broker_config(NodeId broker, std::string_view name, std::string_view value) {
  return ItemHash(Kind::kBrokerConfig).add(broker.value()).add(name).add(value).value();
}

std::uint64_t hash_of_group_config(std::string_view group, std::string_view name,
                                   std::string_view value) {
  return ItemHash(Kind::kGroupConfig).add(group).add(name).add(value).value();
}

std::uint64_t hash_of_topic_size(const TopicId& id, std::uint64_t partitions) {
  return ItemHash(Kind::kTopicSize).add(id.uuid()).add(partitions).value();
}

std::uint64_t hash_of_feature(std::string_view name, std::int16_t level) {
  return ItemHash(Kind::kFeature).add(name).add(level).value();
}

std::uint64_t hash_of(const Acl& acl) {
  ItemHash hash(Kind::kAcl);
  hash.add(static_cast<std::int8_t>(acl.resource)).add(static_cast<std::int8_t>(acl.pattern));
  hash.add(std::string_view(acl.name)).add(std::string_view(acl.principal));
  hash.add(std::string_view(acl.host)).add(static_cast<std::int8_t>(acl.operation));
  return hash.add(static_cast<std::int8_t>(acl.permission)).value();
}

std::uint64_t hash_of(const ScramId& id, const ScramCredential& credential) {
  ItemHash hash(Kind::kScramCredential);
  hash.add(std::string_view(id.user)).add(static_cast<std::int8_t>(id.mechanism));
  hash.add(std::string_view(credential.salt)).add(std::string_view(credential.stored_key));
  return hash.add(std::string_view(credential.server_key)).add(credential.iterations).value();
}

std::uint64_t hash_of_past_users() {
  return ItemHash(Kind::kPastUsers).value();
}

std::uint64_t hash_of(const QuotaId& id, double value) {
  ItemHash hash(Kind::kQuota);
  for (const EntityType& type : kEntityTypes) {
    const EntityPart& part = id.entity.*type.part;
    hash.add(static_cast<std::uint8_t>(part.kind)).add(std::string_view(part.name));
  }
  hash.add(static_cast<std::uint8_t>(id.key));
  return hash.add(std::bit_cast<std::uint64_t>(value)).value();
}

std::uint64_t hash_of(const Broker& broker) {
  ItemHash hash(Kind::kBroker);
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

std::uint64_t hash_of(std::string_view name, const Mirror& mirror) {
  ItemHash hash(Kind::kMirror);
  hash.add(name).add(std::string_view(mirror.source_cluster_id));
  const MirrorSpec& spec = mirror.spec;
  for (const auto* patterns : {&spec.topics, &spec.excluded_topics, &spec.groups}) {
    hash.add(static_cast<std::uint32_t>(patterns->size()));
    for (const std::string_view pattern : *patterns) hash.add(pattern);
  }
  hash.add(spec.max_bytes_per_second);
  for (const bool flag : {spec.copies_acls, mirror.is_paused, mirror.are_acls_paused})
    hash.add(static_cast<std::uint8_t>(flag));
  for (const Acl& acl : mirror.copied_acls) hash.add(hash_of(acl));
  return hash.value();
}

std::uint64_t hash_of(const TopicId& id, const MirroredTopic& state) {
  ItemHash hash(Kind::kMirroredTopic);
  hash.add(id.uuid()).add(std::string_view(state.mirror)).add(state.source_id.uuid());
  hash.add(static_cast<std::uint8_t>(state.state)).add(state.attempt.value());
  hash.add(static_cast<std::uint8_t>(state.accepts_loss)).add(std::string_view(state.reason));
  for (const MirroredPartition& partition : state.partitions) {
    hash.add(partition.sealed_epoch.value()).add(partition.sealed_end.value());
    hash.add(partition.caught_up_at.value());
    hash.add(static_cast<std::uint8_t>(partition.may_lack_tombstones));
  }
  return hash.value();
}

std::uint64_t hash_of_topic(const TopicId& id, std::string_view name, Offset created_at) {
  return ItemHash(Kind::kTopic).add(id.uuid()).add(name).add(created_at.value()).value();
}

std::uint64_t hash_of(const TopicPartitionId& id, const Partition& state, Offset created_at) {
  ItemHash hash(Kind::kPartition);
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
  if (topic.mirrored) hash += hash_of(topic.id, *topic.mirrored);
  return hash;
}

std::uint64_t hash_of(const TierStoreRecord& store) {
  return ItemHash(Kind::kTierStore).add(store.id).value();
}

std::uint64_t hash_of(const TopicPartitionId& id, const TierState& state) {
  ItemHash hash(Kind::kTier);
  hash.add(id.topic_id.uuid()).add(id.partition.value());
  for (const Offset offset : {state.version, state.start, state.lowest_fetch_offset, state.end})
    hash.add(offset.value());
  return hash.add(state.last_epoch.value())
      .add(state.manifest)
      .add(state.manifest_bytes)
      .add(static_cast<std::uint8_t>(state.is_trimmed))
      .value();
}

std::uint64_t hash_of(const BackupRecord& record) {
  return ItemHash(Kind::kBackup).add(as_text(encode({record}))).value();
}

}  // namespace millrace::controller
