#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/groups/consumer/consumer_group.h"
#include "controller/metadata/image.h"

/// The target assignment of a consumer group, from its subscriptions and the cluster's topics.
namespace millrace::broker {

/// Returns the assignor in `offered` that most members request. In a tie, or if no member requests
/// an assignor, the order of `offered` decides.
const std::string& chosen_assignor(const ConsumerGroup& group,
                                   const std::vector<std::string>& offered);

/// Returns a hash that changes when a subscribed topic is created, deleted or gets more partitions.
std::int64_t subscribed_topics_hash(const ConsumerGroup& group,
                                    const controller::MetadataImage& image);

/// Computes and sets every member's target assignment, and raises the target epoch to the group
/// epoch.
void assign_targets(ConsumerGroup& group, const std::string& assignor,
                    const controller::MetadataImage& image, TimestampMs now);

}  // namespace millrace::broker
