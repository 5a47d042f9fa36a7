#include "broker/handlers/69_consumer_group_describe.h"

#include <algorithm>

#include "broker/handler_support/pending_describe_groups.h"

namespace millrace::broker {

namespace {

using kafka::ConsumerGroupDescribeResponse;

/// As in Kafka, this API needs the right to describe each assigned topic, and DescribeGroups does
/// not.
void hide_if_topic_denied(const Access& access,
                          ConsumerGroupDescribeResponse::DescribedGroup& group) {
  const auto has_denied = [&](const auto& topics) { return has_denied_topic(access, topics); };
  const bool is_denied = std::ranges::any_of(group.members, [&](const auto& member) {
    return has_denied(member.assignment.topic_partitions) ||
           has_denied(member.target_assignment.topic_partitions) || has_denied(member.revoking);
  });
  if (is_denied) hide_group(group);
}

}  // namespace

void start_consumer_group_describe(HandlerContext& context, Call call,
                                   kafka::ConsumerGroupDescribeRequest request) {
  describe_groups<ConsumerGroupDescribeResponse, DescribeConsumerGroup>(
      context, call, request.group_ids, request.include_authorized_operations,
      hide_if_topic_denied);
}

}  // namespace millrace::broker
