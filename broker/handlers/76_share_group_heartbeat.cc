#include "broker/handlers/76_share_group_heartbeat.h"

#include <algorithm>

#include "base/utf8.h"
#include "broker/handler_support/group_forwarding.h"
#include "broker/handler_support/lookup.h"
#include "broker/handler_support/share_forwarding.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;
using kafka::ShareGroupHeartbeatRequest;

ShareOutcome check_share_heartbeat(HandlerContext& context, const Call& call,
                                   const ShareGroupHeartbeatRequest& request) {
  ShareOutcome outcome = check_share_group(context, call, Operation::kRead, request.group_id);
  if (!outcome.is_error()) outcome = check_share_member(request.group_id, request.member_id);
  if (outcome.is_error()) return outcome;
  const auto invalid = [](std::string why) {
    return ShareOutcome{KafkaError::kInvalidRequest, std::move(why)};
  };
  if (request.member_epoch < -1) return invalid("there is no member epoch below -1");
  if (!is_utf8(request.rack_id.value_or(""))) return invalid("the rack is not UTF-8");
  const auto& names = request.subscribed_topic_names;
  if (request.member_epoch == 0 && (!names || names->empty()))
    return invalid("a joining member must send a subscription");
  if (!names) return {};
  if (names->size() > kShareSubscribedTopicsMax)
    return invalid(
        fmt::format("a subscription may name at most {} topics", kShareSubscribedTopicsMax));
  const Access access = context.access(call);
  for (const std::string& name : *names) {
    if (name.size() > kTopicNameMax || !is_utf8(name))
      return invalid(fmt::format("a topic's name has at most {} bytes of UTF-8", kTopicNameMax));
    if (!access.topic(Operation::kDescribe, name))
      return {KafkaError::kTopicAuthorizationFailed, "not allowed to describe a subscribed topic"};
  }
  return {};
}

}  // namespace

void start_share_group_heartbeat(HandlerContext& context, Call call,
                                 ShareGroupHeartbeatRequest request) {
  using Response = kafka::ShareGroupHeartbeatResponse;
  if (const ShareOutcome outcome = check_share_heartbeat(context, call, request);
      outcome.is_error())
    return reply_share_error<Response>(context, call, outcome);
  with_share_state_topic(context, std::move(call),
                         [request = std::move(request)](HandlerContext& later, Call same,
                                                        const ShareOutcome& outcome) mutable {
                           if (outcome.is_error())
                             return reply_share_error<Response>(later, same, outcome);
                           forward_to_group_coordinator<Response>(later, std::move(same),
                                                                  std::move(request));
                         });
}

}  // namespace millrace::broker
