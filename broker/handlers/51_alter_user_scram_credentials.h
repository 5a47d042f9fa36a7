#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/alter_user_scram_credentials.h"

namespace millrace::broker {

/// A request may contain only one change per user, because the response has one result per user. As
/// an exception, the millrace command may change both SCRAM mechanisms of a user in one request.
/// The cluster does not store the salted password, only the keys derived from it, which do not
/// suffice to authenticate.
void start_alter_user_scram_credentials(HandlerContext& context, Call call,
                                        kafka::AlterUserScramCredentialsRequest request);

}  // namespace millrace::broker
