#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/create_acls.h"

namespace millrace::broker {

/// Each ACL succeeds or fails by itself; one that exists already succeeds.
void start_create_acls(Desk& desk, Call call, kafka::CreateAclsRequest request);

}  // namespace millrace::broker
