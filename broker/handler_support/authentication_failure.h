#pragma once

#include "broker/requests/handler_context.h"

namespace millrace::broker {

/// Reports a failed authentication for the log. After connection.failed.authentication.delay.ms,
/// which slows down password guessing, sends `answer` to the client and closes the connection. If
/// `answer` is empty, nothing is sent. Requires: the listener uses SASL.
void fail_authentication(HandlerContext& context, const Call& call, std::string_view mechanism,
                         const SaslFailure& refusal, BytesChain answer);

/// Returns a report with only the fields that successful and failed authentications share.
AuthenticationReport make_authentication_report(const Call& call, std::string_view mechanism,
                                                std::string_view user);

}  // namespace millrace::broker
