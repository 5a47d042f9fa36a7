#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "broker/groups/consumer/consumer_member.h"

/// The server-side assignors. Pure: the same input gives the same assignment.
namespace millrace::broker {

struct AssignorInput {
  struct Member {
    std::size_t subscription = 0;            // index in `subscriptions`
    const PartitionSet* previous = nullptr;  // previous target; may have deleted partitions
  };

  std::map<TopicId, std::int32_t> partition_counts;  // of every subscribed topic
  std::vector<std::vector<TopicId>> subscriptions;   // topic lists without duplicates
  std::vector<Member> members;                       // the earlier member wins a tie
};

/// The target partitions of each member, in the order of the input.
using TargetAssignment = std::vector<PartitionSet>;

/// Returns the target assignment of Kafka's uniform assignor. Members with the same subscription
/// get the same number of partitions, give or take one, and as few partitions move as that allows.
/// Members with different subscriptions are balanced as far as is possible by moving partitions
/// between two subscribers of a topic.
TargetAssignment assign_uniform(const AssignorInput& input);
/// Returns the target assignment of Kafka's range assignor: each subscriber of a topic gets
/// consecutive partitions. If the partitions do not divide evenly, the first subscribers get one
/// more.
TargetAssignment assign_range(const AssignorInput& input);

}  // namespace millrace::broker
