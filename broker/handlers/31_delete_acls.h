#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/delete_acls.h"

namespace millrace::broker {

/// Answers each filter with the ACLs that it deleted.
void start_delete_acls(HandlerContext& context, Call call, kafka::DeleteAclsRequest request);

}  // namespace millrace::broker
