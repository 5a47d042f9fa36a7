#include "broker/handlers/77_share_group_describe.h"

#include <algorithm>

#include "broker/handler_support/pending_describe_groups.h"

namespace millrace::broker {

namespace {

using kafka::ShareGroupDescribeResponse;

void hide_share_group_if_denied(const Access& access,
                                ShareGroupDescribeResponse::DescribedGroup& group) {
  const bool is_denied = std::ranges::any_of(group.members, [&](const auto& member) {
    return has_denied_topic(access, member.assignment.topic_partitions);
  });
  if (is_denied) hide_group(group);
}

}  // namespace

void start_share_group_describe(HandlerContext& context, Call call,
                                kafka::ShareGroupDescribeRequest request) {
  describe_groups<ShareGroupDescribeResponse, DescribeShareGroup>(
      context, call, request.group_ids, request.include_authorized_operations,
      hide_share_group_if_denied);
}

}  // namespace millrace::broker
