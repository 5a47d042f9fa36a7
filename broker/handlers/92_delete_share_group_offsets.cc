#include "broker/handlers/92_delete_share_group_offsets.h"

#include "broker/handler_support/group_forwarding.h"
#include "broker/handler_support/share_forwarding.h"

namespace millrace::broker {

namespace {

using kafka::DeleteShareGroupOffsetsResponse;
using kafka::KafkaError;

class PendingShareOffsetDeletion final : public PendingRequestFor<GroupCoordinatorResponse> {
 public:
  PendingShareOffsetDeletion(Call call, DeleteShareGroupOffsetsResponse response)
      : PendingRequestFor(std::move(call)), response_(std::move(response)) {}

  bool on_response(HandlerContext& context, GroupCoordinatorResponse& stored) override {
    const auto& deleted = std::get<OffsetErrors>(stored.response);
    if (deleted.error != KafkaError::kNone) {
      reply_share_error<DeleteShareGroupOffsetsResponse>(context, call_,
                                                         explain_share_error(deleted.error));
      return true;
    }
    auto next = deleted.errors.begin();
    for (auto& row : response_.responses) {
      if (row.error_code != KafkaError::kNone) continue;
      row.error_code = *next++;
      if (row.error_code != KafkaError::kNone)
        row.error_message = "the group has no offsets in this topic";
    }
    context.reply(call_, response_);
    return true;
  }

 private:
  DeleteShareGroupOffsetsResponse response_;
};

}  // namespace

void start_delete_share_group_offsets(HandlerContext& context, Call call,
                                      kafka::DeleteShareGroupOffsetsRequest request) {
  const GroupCoordinatorLookup place =
      find_group_coordinator(context, call, Operation::kDelete, request.group_id);
  if (place.error != KafkaError::kNone)
    return reply_share_error<DeleteShareGroupOffsetsResponse>(context, call, {place.error});
  DeleteShareGroupOffsetsResponse response;
  DeleteShareOffsets deletion{request.group_id};
  for (const auto& named : request.topics) {
    auto& row = response.responses.emplace_back();
    row.topic_name = named.topic_name;
    const auto* const topic = context.metadata().image().topic(std::string_view(named.topic_name));
    if (!context.access(call).topic(Operation::kRead, named.topic_name)) {
      row.error_code = KafkaError::kTopicAuthorizationFailed;
    } else if (topic == nullptr) {
      row.error_code = KafkaError::kUnknownTopicOrPartition;
    } else {
      row.topic_id = topic->id;
      deletion.topics.push_back(named.topic_name);
    }
  }
  const Token token = context.pending().next_token();
  send_to_group_coordinator(context, call, token, 0, place.id, std::move(deletion));
  context.pending().add(
      token, std::make_unique<PendingShareOffsetDeletion>(std::move(call), std::move(response)));
}

}  // namespace millrace::broker
