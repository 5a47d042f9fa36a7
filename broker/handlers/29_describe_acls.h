#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/describe_acls.h"

namespace millrace::broker {

/// Answered from the shard's image.
void start_describe_acls(Desk& desk, Call call, kafka::DescribeAclsRequest request);

}  // namespace millrace::broker
