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

/// Converts groups between the classic and the consumer protocol. Members keep their ids and
/// partitions, and the generation corresponds to the epoch. Pure.
namespace millrace::broker {

/// Returns the partitions with topic ids instead of names. Omits topics and partitions that do not
/// exist.
PartitionSet partitions_by_id(const std::vector<kafka::PartitionsOfTopic>& topics,
                              const controller::MetadataImage& image);
std::vector<kafka::PartitionsOfTopic> partitions_by_name(const PartitionSet& partitions,
                                                         const controller::MetadataImage& image);

/// Returns a classic member's profile, or nullopt if its subscription is not in the consumer
/// format.
std::optional<MemberProfile> profile_of(const GroupMember& member);
/// Returns the assignment that SyncGroup sends to a classic member of a consumer group.
SharedBytes classic_assignment(const ConsumerMember& member,
                               const controller::MetadataImage& image);

/// Returns the converted group, with all its records marked as not stored yet. Errors:
/// kInvalidRequest, with the reason why the group cannot convert.
Result<std::unique_ptr<ConsumerGroup>> to_consumer_group(const Group& classic,
                                                         const GroupConfig& config,
                                                         const controller::MetadataImage& image);
/// Copies the members and epoch of `group` into the members and generation of `classic`. The
/// classic group has no leader until its next rebalance. Requires: all members are classic ones.
void copy_as_classic(const ConsumerGroup& group, const controller::MetadataImage& image,
                     MonotonicTime now, Group& classic);

}  // namespace millrace::broker
