#include "broker/handlers/29_describe_acls.h"

#include "broker/handler_support/acl_requests.h"

namespace millrace::broker {
namespace {

using kafka::DescribeAclsResponse;

/// ACLs are sorted by resource, so those of one resource pattern are adjacent.
void add_described_acl(const controller::Acl& acl, DescribeAclsResponse& response) {
  const auto type = static_cast<std::int8_t>(acl.resource);
  const auto pattern = static_cast<std::int8_t>(acl.pattern);
  auto& all = response.resources;
  if (all.empty() || all.back().resource_type != type || all.back().pattern_type != pattern ||
      all.back().resource_name != acl.name) {
    all.push_back({type, acl.name, pattern});
  }
  all.back().acls.push_back({acl.principal, acl.host, static_cast<std::int8_t>(acl.operation),
                             static_cast<std::int8_t>(acl.permission)});
}

}  // namespace

void start_describe_acls(HandlerContext& context, Call call, kafka::DescribeAclsRequest request) {
  DescribeAclsResponse response;
  response.error_message.reset();
  const auto filter = parse_acl_filter(
      {request.resource_type_filter, request.resource_name_filter, request.pattern_type_filter,
       request.principal_filter, request.host_filter, request.operation, request.permission_type});
  if (const auto refusal = check_acl_request(context, call, Operation::kDescribe)) {
    refusal->write_to(response);
  } else if (!filter) {
    to_acl_error(filter.error()).write_to(response);
  } else {
    for (const controller::Acl& acl : *context.metadata().image().acls()) {
      if (controller::fits(*filter, acl)) add_described_acl(acl, response);
    }
  }
  context.reply(call, response);
}

}  // namespace millrace::broker
