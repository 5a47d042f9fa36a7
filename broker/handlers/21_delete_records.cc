#include "broker/handlers/21_delete_records.h"

#include <algorithm>

#include "broker/handler_support/lookup.h"
#include "broker/requests/error_map.h"
#include "broker/requests/partition_fan_out_request.h"

namespace millrace::broker {

namespace {

class PendingDeleteRecords final
    : public PartitionFanOutRequest<AdvanceLogStartResponse, kafka::DeleteRecordsResponse> {
 public:
  using PartitionFanOutRequest::PartitionFanOutRequest;

  void fill(PartitionResult& to, const AdvanceLogStartResponse& from) override {
    to.low_watermark = from.log_start;
    if (from.error) to.error_code = to_kafka(from.error->code);
  }
};

}  // namespace

void start_delete_records(HandlerContext& context, Call call, kafka::DeleteRecordsRequest request) {
  const Token token = context.pending().next_token();
  const Access access = context.access(call);
  const MonotonicTime deadline =
      context.now().mono + std::clamp<Duration>(std::chrono::milliseconds(request.timeout_ms),
                                                Duration(0), kCommandWaitMax);
  auto deleting = std::make_unique<PendingDeleteRecords>(call);
  for (const auto& topic : request.topics) {
    auto& topic_answer = deleting->response.topics.emplace_back();
    topic_answer.name = topic.name;
    for (const auto& asked : topic.partitions) {
      const Lookup found =
          find_partition(context, access, Operation::kDelete, topic.name, asked.partition_index);
      auto& answer = topic_answer.partitions.emplace_back();
      answer.partition_index = asked.partition_index;
      answer.low_watermark = kNoOffset;
      answer.error_code = found.error;
      if (found.error == kafka::KafkaError::kNone && is_internal_topic(topic.name)) {
        answer.error_code = kafka::KafkaError::kInvalidTopicException;
      }
      if (answer.error_code != kafka::KafkaError::kNone) continue;
      context.send_to_shard(
          context.owner_of(found.id),
          AdvanceLogStartRequest{context.reply_address(token), deleting->expect_last(), found.id,
                                 asked.offset, deadline});
    }
  }
  finish_or_wait(context, token, std::move(deleting));
}

}  // namespace millrace::broker
