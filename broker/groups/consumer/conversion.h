#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "broker/groups/consumer/consumer_group.h"
#include "broker/groups/group.h"
#include "broker/groups/group_config.h"
#include "controller/metadata/image.h"
#include "proto/kafka/codec/consumer_protocol.h"

/// A group in the terms of the other protocol. Members keep their ids and partitions, and the
/// generation is the epoch. Pure.
namespace millrace::broker {

/// Without topics that do not exist.
PartitionSet partitions_by_id(const std::vector<kafka::PartitionsOfTopic>& topics,
                              const controller::MetadataImage& image);
std::vector<kafka::PartitionsOfTopic> partitions_by_name(const PartitionSet& partitions,
                                                         const controller::MetadataImage& image);

/// Of a classic member. Nothing when its subscription is not a consumer's.
std::optional<MemberProfile> profile_of(const GroupMember& member);
/// What SyncGroup tells a classic member of a consumer group.
SharedBytes classic_assignment(const ConsumerMember& member,
                               const controller::MetadataImage& image);

/// All of it is still to be stored. Errors: kInvalidRequest, with why the group cannot convert.
Result<std::unique_ptr<ConsumerGroup>> to_consumer_group(const Group& classic,
                                                         const GroupConfig& config,
                                                         const controller::MetadataImage& image);
/// Sets the members and generation of `classic`. It has no leader until it has rebalanced.
/// Requires: all members are classic ones.
void copy_as_classic(const ConsumerGroup& group, const controller::MetadataImage& image,
                     MonotonicTime now, Group& classic);

}  // namespace millrace::broker
