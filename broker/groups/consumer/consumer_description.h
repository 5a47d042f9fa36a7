#pragma once

#include "broker/groups/consumer/consumer_group.h"
#include "broker/groups/consumer/topic_catalog.h"
#include "broker/groups/group_config.h"
#include "controller/metadata/image.h"
#include "proto/kafka/messages/consumer_group_describe.h"
#include "proto/kafka/messages/describe_groups.h"

/// A consumer group as operators see it. Pure.
namespace millrace::broker {

kafka::ConsumerGroupDescribeResponse::DescribedGroup describe_consumer_group(
    const ConsumerGroup& group, const GroupConfig& config, const controller::MetadataImage& image);

/// For tools that know DescribeGroups only, with the classic state that comes closest. Kafka tells
/// them that the group is dead. Topics that `client` may not describe are left out.
kafka::DescribeGroupsResponse::DescribedGroup describe_as_classic(const ConsumerGroup& group,
                                                                  const GroupConfig& config,
                                                                  const TopicCatalog& topics,
                                                                  const RequestContext& client);

}  // namespace millrace::broker
