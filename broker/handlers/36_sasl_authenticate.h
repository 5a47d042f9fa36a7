#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/sasl_authenticate.h"

namespace millrace::broker {

void start_sasl_authenticate(HandlerContext& context, Call call,
                             kafka::SaslAuthenticateRequest request);

/// After SaslHandshake version 0, request and response are SASL tokens without Kafka's headers.
/// Requires: SaslSession::expects_bare_token().
void start_raw_sasl_token(HandlerContext& context, Call call, const SharedBytes& token);

}  // namespace millrace::broker
