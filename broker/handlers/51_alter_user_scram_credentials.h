#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/alter_user_scram_credentials.h"

namespace millrace::broker {

/// A user has one answer, and so one change in a request, also with two mechanisms. Of the salted
/// password that a client sends only the keys are kept, which do not let anybody log in.
void start_alter_user_scram_credentials(HandlerContext& context, Call call,
                                        kafka::AlterUserScramCredentialsRequest request);

}  // namespace millrace::broker
