#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/update_features.h"

namespace millrace::broker {

void start_update_features(HandlerContext& context, Call call,
                           kafka::UpdateFeaturesRequest request);

}  // namespace millrace::broker
