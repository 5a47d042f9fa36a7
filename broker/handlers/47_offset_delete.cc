#include "broker/handlers/47_offset_delete.h"

#include "broker/handler_support/group_forwarding.h"
#include "broker/handler_support/lookup.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;
using kafka::OffsetDeleteRequest;
using kafka::OffsetDeleteResponse;

class PendingOffsetDelete final : public PendingRequestFor<GroupCoordinatorResponse> {
 public:
  using PendingRequestFor::PendingRequestFor;

  OffsetDeleteResponse response;
  /// For each partition sent to the coordinator, its topic and partition index in the response.
  std::vector<std::pair<std::size_t, std::size_t>> places;

  bool on_response(HandlerContext& context, GroupCoordinatorResponse& answer) override {
    const auto& [error, errors] = std::get<OffsetErrors>(answer.response);
    response.error_code = error;
    if (error != KafkaError::kNone) response.topics.clear();
    for (std::size_t i = 0; i < places.size() && error == KafkaError::kNone; ++i)
      response.topics[places[i].first].partitions[places[i].second].error_code = errors[i];
    context.reply(call_, response);
    return true;
  }
};

}  // namespace

void start_offset_delete(HandlerContext& context, Call call, OffsetDeleteRequest request) {
  GroupCoordinatorLookup place =
      find_group_coordinator(context, call, Operation::kDelete, request.group_id);
  if (place.error == KafkaError::kNone && request.group_id.empty())
    place.error = KafkaError::kInvalidGroupId;
  if (place.error != KafkaError::kNone) {
    OffsetDeleteResponse response;
    response.error_code = place.error;
    return context.reply(call, response);
  }
  DeleteOffsets deletion{request.group_id, {}};
  auto deleting = std::make_unique<PendingOffsetDelete>(call);
  const Access access = context.access(call);
  for (const auto& asked : request.topics) {
    auto& topic = deleting->response.topics.emplace_back();
    topic.name = asked.name;
    for (const auto& partition : asked.partitions) {
      const PartitionIndex index = partition.partition_index;
      const Lookup found = find_partition(context, access, Operation::kRead, asked.name, index);
      topic.partitions.push_back({index, found.error, {}});
      if (found.error != KafkaError::kNone) continue;
      deleting->places.emplace_back(deleting->response.topics.size() - 1,
                                    topic.partitions.size() - 1);
      deletion.partitions.emplace_back(asked.name, index);
    }
  }
  const Token token = context.pending().next_token();
  send_to_group_coordinator(context, call, token, 0, place.id, std::move(deletion));
  context.pending().add(token, std::move(deleting));
}

}  // namespace millrace::broker
