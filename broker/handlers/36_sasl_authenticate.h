#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/sasl_authenticate.h"

namespace millrace::broker {

void start_sasl_authenticate(Desk& desk, Call call, kafka::SaslAuthenticateRequest request);

/// The same after SaslHandshake 0: the frame is the token, and so is the one that answers it.
/// Requires: SaslSession::expects_bare_token().
void take_bare_token(Desk& desk, RequestId id, const RequestContext& context,
                     const SharedBytes& token);

}  // namespace millrace::broker
