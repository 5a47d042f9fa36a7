#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/create_acls.h"

namespace millrace::broker {

/// Creates each ACL independently of the others. Creating an ACL that already exists succeeds.
void start_create_acls(HandlerContext& context, Call call, kafka::CreateAclsRequest request);

}  // namespace millrace::broker
