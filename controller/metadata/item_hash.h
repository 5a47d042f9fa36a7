#pragma once

#include <cstdint>
#include <string_view>

#include "controller/metadata/image.h"

/// What the state hash of an image is the sum of, modulo 2^64: docs/formats/metadata.md. A sum does
/// not depend on an order, so one item can be taken out and another put in.
namespace millrace::controller {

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
std::uint64_t hash_of(const Acl& acl);
std::uint64_t hash_of(const ScramId& id, const ScramCredential& credential);
/// That there ever was a credential.
std::uint64_t hash_of_past_users();
std::uint64_t hash_of(const Broker& broker);
std::uint64_t hash_of(const TierStoreRecord& store);
std::uint64_t hash_of(const BackupRecord& record);
std::uint64_t hash_of(const TopicPartitionId& id, const TierState& state);
std::uint64_t hash_of(const QuotaId& id, double value);
std::uint64_t hash_of(std::string_view name, const Mirror& mirror);
std::uint64_t hash_of(const TopicId& id, const MirroredTopic& state);
std::uint64_t hash_of_topic(const TopicId& id, std::string_view name, Offset created_at);
std::uint64_t hash_of(const TopicPartitionId& id, const Partition& state, Offset created_at);

/// No part of an image's hash: consumer groups notice by it that a topic has changed.
std::uint64_t hash_of_topic_size(const TopicId& id, std::uint64_t partitions);

/// Of the topic, its settings, its partitions and its mirror state.
std::uint64_t hash_of(const Topic& topic);

}  // namespace millrace::controller
