#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/delete_acls.h"

namespace millrace::broker {

/// The response lists, for each filter, the ACLs that it has deleted.
void start_delete_acls(HandlerContext& context, Call call, kafka::DeleteAclsRequest request);

}  // namespace millrace::broker
