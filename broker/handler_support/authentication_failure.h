#pragma once

#include "broker/requests/handler_context.h"

namespace millrace::broker {

/// Reports the failure for the log. After connection.failed.authentication.delay.ms, which slows
/// down password guessing, sends `answer` to the client and closes the connection. If `answer` is
/// empty, nothing is sent. Requires: the listener uses SASL.
void fail_authentication(HandlerContext& context, const Call& call, std::string_view mechanism,
                         const SaslFailure& refusal, BytesChain answer);

/// Returns the fields that the reports of successful and of failed authentication share.
AuthenticationReport make_authentication_report(const Call& call, std::string_view mechanism,
                                                std::string_view user);

}  // namespace millrace::broker
