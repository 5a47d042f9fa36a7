#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/sasl_authenticate.h"

namespace millrace::broker {

void start_sasl_authenticate(HandlerContext& context, Call call,
                             kafka::SaslAuthenticateRequest request);

/// Handles a SASL token that arrives without a Kafka request header, as tokens do after
/// SaslHandshake version 0. The response has no Kafka header either. Requires:
/// SaslSession::expects_bare_token().
void start_raw_sasl_token(HandlerContext& context, Call call, const SharedBytes& token);

}  // namespace millrace::broker
