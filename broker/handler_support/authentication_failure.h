#pragma once

#include "broker/requests/handler_context.h"

namespace millrace::broker {

/// Tells the operator, and the client after connection.failed.authentication.delay.ms: whoever
/// tries passwords has to wait for each. Then the connection ends. An empty `answer`: it ends
/// without a word. Requires: the listener has SASL.
void refuse_login(HandlerContext& context, const Call& call, std::string_view mechanism,
                  const LoginRefusal& refusal, BytesChain answer);

/// What is reported of every login that was decided.
LoginReport make_login_report(const Call& call, std::string_view mechanism, std::string_view user);

}  // namespace millrace::broker
