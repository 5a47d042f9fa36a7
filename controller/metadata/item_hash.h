#pragma once

#include <concepts>
#include <cstdint>
#include <string_view>

#include "controller/metadata/image.h"

/// What the state hash of an image is the sum of, modulo 2^64: docs/formats/metadata.md. A sum does
/// not depend on an order, so one item can be taken out and another put in.
namespace millrace::controller {

/// The first thing hashed of an item: items of different kinds never look alike.
enum class ItemKind : std::uint8_t {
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
  kEncodedRecord = 20,  // see hash_of_record()
};

/// FNV-1a of 64 bits over the bytes of the fields, then mixed: sums of plain FNV values of items
/// that differ in their last bytes would only differ in their low bits.
class ItemHash {
 public:
  explicit ItemHash(ItemKind kind) { byte(static_cast<std::uint8_t>(kind)); }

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

std::uint64_t hash_of_end(Offset end);
std::uint64_t hash_of_cluster(const Uuid& cluster_id);
std::uint64_t hash_of_history(const Uuid& history_id);
std::uint64_t hash_of_producer_ids(ProducerId next);
/// `topic` is zero for a setting of the cluster.
std::uint64_t hash_of_config(const TopicId& topic, std::string_view name, std::string_view value);
std::uint64_t hash_of_broker_config(NodeId broker, std::string_view name, std::string_view value);
std::uint64_t hash_of_group_config(std::string_view group, std::string_view name,
                                   std::string_view value);
std::uint64_t hash_of_feature(std::string_view name, std::int16_t level);
std::uint64_t hash_of(const Broker& broker);
std::uint64_t hash_of_topic(const TopicId& id, std::string_view name, Offset created_at);
std::uint64_t hash_of(const TopicPartitionId& id, const Partition& state, Offset created_at);

/// No part of an image's hash: consumer groups notice by it that a topic has changed.
std::uint64_t hash_of_topic_size(const TopicId& id, std::uint64_t partitions);

/// Of the topic, its settings, its partitions and the items that subjects keep in it.
std::uint64_t hash_of(const Topic& topic);

/// The hash of the item that a record sets, from the record's bytes.
std::uint64_t hash_of_record(const MetadataRecord& record);

/// The sum of `hash(key, value)` over a map.
template <class Map, class Hash>
std::uint64_t hash_of_items(const Map& items, Hash hash) {
  std::uint64_t sum = 0;
  for (const auto& [key, value] : items) sum += hash(key, value);
  return sum;
}

/// Of the items that subjects keep in the image itself, or in a topic.
template <class Scope>
std::uint64_t hash_of_subjects(const Scope& scope) {
  std::uint64_t sum = 0;
  SubjectRecords::for_each([&]<class Record>() {
    if constexpr (IsInScope<Record, Scope>) sum += Record::kKind.hash(scope);
  });
  return sum;
}

}  // namespace millrace::controller
