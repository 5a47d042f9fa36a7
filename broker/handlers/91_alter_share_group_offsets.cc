#include "broker/handlers/91_alter_share_group_offsets.h"

#include "broker/handler_support/group_forwarding.h"
#include "broker/handler_support/lookup.h"
#include "broker/handler_support/share_forwarding.h"

namespace millrace::broker {

namespace {

using kafka::AlterShareGroupOffsetsRequest;
using kafka::AlterShareGroupOffsetsResponse;
using kafka::KafkaError;

class PendingShareOffsetReset final : public PendingRequestFor<GroupCoordinatorResponse> {
 public:
  PendingShareOffsetReset(Call call, AlterShareGroupOffsetsResponse response)
      : PendingRequestFor(std::move(call)), response_(std::move(response)) {}

  bool on_response(HandlerContext& context, GroupCoordinatorResponse& stored) override {
    if (const auto error = std::get<KafkaError>(stored.response); error != KafkaError::kNone) {
      reply_share_error<AlterShareGroupOffsetsResponse>(context, call_, explain_share_error(error));
    } else {
      context.reply(call_, response_);
    }
    return true;
  }

 private:
  const AlterShareGroupOffsetsResponse response_;
};

void forward_share_offset_reset(HandlerContext& context, Call call,
                                const AlterShareGroupOffsetsRequest& request) {
  const GroupCoordinatorLookup place =
      find_group_coordinator(context, call, Operation::kRead, request.group_id);
  if (place.error != KafkaError::kNone)
    return reply_share_error<AlterShareGroupOffsetsResponse>(context, call, {place.error});
  AlterShareGroupOffsetsResponse response;
  AlterShareOffsets alter{request.group_id};
  for (const auto& topic : request.topics) {
    auto& rows = response.responses.emplace_back();
    rows.topic_name = topic.topic_name;
    for (const auto& partition : topic.partitions) {
      const Lookup found = find_partition(context, context.access(call), Operation::kRead,
                                          topic.topic_name, partition.partition_index);
      auto& row = rows.partitions.emplace_back();
      row.partition_index = partition.partition_index;
      row.error_code = found.error;
      if (found.error != KafkaError::kNone) continue;
      rows.topic_id = found.id.topic_id;
      if (partition.start_offset >= Offset(0)) {
        alter.starts[found.id] = partition.start_offset;
      } else {
        row.error_code = KafkaError::kInvalidRequest;
        row.error_message = "a start offset cannot be negative";
      }
    }
  }
  const Token token = context.pending().next_token();
  send_to_group_coordinator(context, call, token, 0, place.id, std::move(alter));
  context.pending().add(
      token, std::make_unique<PendingShareOffsetReset>(std::move(call), std::move(response)));
}

}  // namespace

void start_alter_share_group_offsets(HandlerContext& context, Call call,
                                     AlterShareGroupOffsetsRequest request) {
  using Response = AlterShareGroupOffsetsResponse;
  ShareOutcome checked = check_share_group(context, call, Operation::kRead, request.group_id);
  if (!checked.is_error() && request.group_id.empty())
    checked = {KafkaError::kInvalidGroupId, "the group id is empty"};
  if (checked.is_error()) return reply_share_error<Response>(context, call, checked);
  with_share_state_topic(context, std::move(call),
                         [request = std::move(request)](HandlerContext& later, Call same,
                                                        const ShareOutcome& outcome) {
                           if (outcome.is_error())
                             return reply_share_error<Response>(later, same, outcome);
                           forward_share_offset_reset(later, std::move(same), request);
                         });
}

}  // namespace millrace::broker
