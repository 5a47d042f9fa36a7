#pragma once

#include "broker/requests/api_entry.h"
#include "proto/kafka/messages/alter_mirror.h"

namespace millrace::broker {

void start_alter_mirror(HandlerContext& context, Call call, kafka::AlterMirrorRequest request);

}  // namespace millrace::broker
