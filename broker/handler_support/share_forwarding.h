#pragma once

#include <absl/functional/any_invocable.h>

#include <string>

#include "broker/requests/handler_context.h"
#include "broker/share/share_records.h"

/// What the handlers of share groups check before they forward a request.
namespace millrace::broker {

/// Checks that the cluster allows share groups, and the client's right to the group.
ShareOutcome check_share_group(HandlerContext& context, const Call& call, Operation operation,
                               const std::string& group_id);
/// Checks that the ids of a member are well-formed.
ShareOutcome check_share_member(const std::string& group_id, const std::string& member_id);

/// Adds a message to a coordinator's error for a change of offsets.
ShareOutcome explain_share_error(kafka::KafkaError error);

/// Calls `then` when __share_group_state exists, and creates the topic if necessary. If that fails,
/// `then` gets COORDINATOR_NOT_AVAILABLE with the reason. `then` has to reply to the client.
using WithShareStateTopic = absl::AnyInvocable<void(HandlerContext&, Call, ShareOutcome) &&>;
void with_share_state_topic(HandlerContext& context, Call call, WithShareStateTopic then);

/// Replies with a response that has only an error.
template <class Response>
void reply_share_error(HandlerContext& context, const Call& call, const ShareOutcome& outcome) {
  Response response;
  response.error_code = outcome.error;
  if (!outcome.message.empty()) response.error_message = outcome.message;
  context.reply(call, response);
}

}  // namespace millrace::broker
