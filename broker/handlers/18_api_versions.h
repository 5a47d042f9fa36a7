#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/api_versions.h"

namespace millrace::broker {

void start_api_versions(HandlerContext& context, Call call, kafka::ApiVersionsRequest request);

/// To a version that we do not know: version 0 with the error and the list, so that the client can
/// choose another (KIP-511).
void reply_to_unsupported_api_versions(HandlerContext& context, const Call& call);

}  // namespace millrace::broker
