#include "broker/handlers/15_describe_groups.h"

#include "broker/handlers/describing_groups.h"

namespace millrace::broker {

void start_describe_groups(Desk& desk, Call call, kafka::DescribeGroupsRequest request) {
  describe_groups<kafka::DescribeGroupsResponse, DescribeGroup>(
      desk, call, request.groups, request.include_authorized_operations);
}

}  // namespace millrace::broker
