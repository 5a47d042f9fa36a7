#include "broker/handlers/15_describe_groups.h"

#include "broker/handler_support/pending_describe_groups.h"

namespace millrace::broker {

void start_describe_groups(HandlerContext& context, Call call,
                           kafka::DescribeGroupsRequest request) {
  describe_groups<kafka::DescribeGroupsResponse, DescribeGroup>(
      context, call, request.groups, request.include_authorized_operations);
}

}  // namespace millrace::broker
