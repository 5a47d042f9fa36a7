#pragma once

#include <string>
#include <utility>
#include <variant>

#include "broker/groups/messages.h"
#include "broker/requests/handler_context.h"

/// For requests about one group: the shard that coordinates it answers.
namespace millrace::broker {

/// Where a group lives, when this node coordinates it.
struct GroupPlace {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  TopicPartitionId id;  // of __consumer_offsets
};
GroupPlace find_group(HandlerContext& context, const Call& call, Operation operation,
                      const std::string& group_id);

void send_to_group_coordinator(HandlerContext& context, const Call& call, Token token,
                               std::uint32_t slot, const TopicPartitionId& id,
                               GroupRequest request);

/// A request that is passed on as it is.
template <class Response>
class PendingGroupRequest final : public PendingRequestFor<GroupCoordinatorResponse> {
 public:
  using PendingRequestFor::PendingRequestFor;

  bool on_response(HandlerContext& context, GroupCoordinatorResponse& answer) override {
    context.reply(call_, std::get<Response>(answer.response));
    return true;
  }
};

/// Of a member: only offsets can belong to a group without a name.
template <class Response, class Request>
void forward_to_group_coordinator(HandlerContext& context, Call call, Request request) {
  GroupPlace place = find_group(context, call, Operation::kRead, request.group_id);
  if (place.error == kafka::KafkaError::kNone && request.group_id.empty())
    place.error = kafka::KafkaError::kInvalidGroupId;
  if (place.error != kafka::KafkaError::kNone) {
    context.reply(call, std::get<Response>(refusal(GroupRequest(std::move(request)), place.error)));
    return;
  }
  const Token token = context.pending().next_token();
  send_to_group_coordinator(context, call, token, 0, place.id, std::move(request));
  context.pending().add(token, std::make_unique<PendingGroupRequest<Response>>(std::move(call)));
}

}  // namespace millrace::broker
