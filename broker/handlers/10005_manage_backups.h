#pragma once

#include "broker/requests/api_entry.h"
#include "proto/kafka/messages/manage_backups.h"

namespace millrace::broker {

void start_manage_backups(HandlerContext& context, Call call, kafka::ManageBackupsRequest request);

}  // namespace millrace::broker
