#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/delete_acls.h"

namespace millrace::broker {

/// Deletes the ACLs that match the request's filters. The response lists the deleted ACLs by
/// filter.
void start_delete_acls(HandlerContext& context, Call call, kafka::DeleteAclsRequest request);

}  // namespace millrace::broker
