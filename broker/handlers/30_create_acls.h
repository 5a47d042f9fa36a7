#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/create_acls.h"

namespace millrace::broker {

/// Each ACL succeeds or fails by itself; one that exists already succeeds.
void start_create_acls(HandlerContext& context, Call call, kafka::CreateAclsRequest request);

}  // namespace millrace::broker
