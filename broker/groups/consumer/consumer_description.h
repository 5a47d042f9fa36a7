#pragma once

#include "broker/groups/consumer/consumer_group.h"
#include "broker/groups/consumer/topic_catalog.h"
#include "broker/groups/group_config.h"
#include "controller/metadata/image.h"
#include "proto/kafka/messages/consumer_group_describe.h"
#include "proto/kafka/messages/describe_groups.h"

/// Describes a consumer group to admin clients. Pure.
namespace millrace::broker {

kafka::ConsumerGroupDescribeResponse::DescribedGroup describe_consumer_group(
    const ConsumerGroup& group, const GroupConfig& config, const controller::MetadataImage& image);

/// Describes the group to tools that only support DescribeGroups, with the closest classic state;
/// Kafka reports such a group as Dead. Omits topics that `client` may not describe.
kafka::DescribeGroupsResponse::DescribedGroup describe_as_classic(const ConsumerGroup& group,
                                                                  const GroupConfig& config,
                                                                  const TopicCatalog& topics,
                                                                  const RequestContext& client);

}  // namespace millrace::broker
