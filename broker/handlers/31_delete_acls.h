#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/delete_acls.h"

namespace millrace::broker {

/// Answers each filter with the ACLs that it deleted.
void start_delete_acls(Desk& desk, Call call, kafka::DeleteAclsRequest request);

}  // namespace millrace::broker
