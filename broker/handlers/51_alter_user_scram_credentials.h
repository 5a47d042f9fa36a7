#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/alter_user_scram_credentials.h"

namespace millrace::broker {

/// The response has one result per user, so a request may change a user only once, even for two
/// mechanisms; only the millrace command may change both. The salted password is not stored, only
/// the keys derived from it, which do not suffice to authenticate.
void start_alter_user_scram_credentials(HandlerContext& context, Call call,
                                        kafka::AlterUserScramCredentialsRequest request);

}  // namespace millrace::broker
