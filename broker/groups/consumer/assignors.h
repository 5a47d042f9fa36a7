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
    const PartitionSet* previous = nullptr;  // its last target; may name partitions that are gone
  };

  std::map<TopicId, std::int32_t> partition_counts;  // of every subscribed topic
  std::vector<std::vector<TopicId>> subscriptions;   // each without repeats
  std::vector<Member> members;                       // ties go to the first
};

/// The target of each member, in the order of the input.
using TargetAssignment = std::vector<PartitionSet>;

/// Members with the same subscription get the same number of partitions, give or take one, and as
/// few partitions move as that allows. Members with different subscriptions are balanced as far as
/// is possible by moving partitions between two subscribers of a topic.
TargetAssignment assign_uniform(const AssignorInput& input);
/// Each topic's subscribers get consecutive partitions of it; the first ones get one more.
TargetAssignment assign_range(const AssignorInput& input);

}  // namespace millrace::broker
