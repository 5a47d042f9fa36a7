#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/sasl_handshake.h"

namespace millrace::broker {

void start_sasl_handshake(HandlerContext& context, Call call, kafka::SaslHandshakeRequest request);

}  // namespace millrace::broker
