#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/metadata.h"

namespace millrace::broker {

void start_metadata(HandlerContext& context, Call call, kafka::MetadataRequest request);

}  // namespace millrace::broker
