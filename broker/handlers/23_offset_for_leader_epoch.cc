#include "broker/handlers/23_offset_for_leader_epoch.h"

#include "broker/handler_support/lookup.h"
#include "broker/requests/error_map.h"
#include "broker/requests/partition_fan_out_request.h"

namespace millrace::broker {

namespace {

class PendingOffsetForLeaderEpoch final
    : public PartitionFanOutRequest<EpochEndResponse, kafka::OffsetForLeaderEpochResponse> {
 public:
  using PartitionFanOutRequest::PartitionFanOutRequest;

  void fill(PartitionResult& to, const EpochEndResponse& from) override {
    to.leader_epoch = from.end.epoch;
    to.end_offset = from.end.end_offset;
    if (from.error) to.error_code = to_kafka(from.error->code);
  }
};

}  // namespace

void start_offset_for_leader_epoch(HandlerContext& context, Call call,
                                   kafka::OffsetForLeaderEpochRequest request) {
  const Token token = context.pending().next_token();
  const Access access = context.access(call);
  auto finding = std::make_unique<PendingOffsetForLeaderEpoch>(call);
  for (const auto& topic : request.topics) {
    auto& topic_answer = finding->response.topics.emplace_back();
    topic_answer.topic = topic.topic;
    for (const auto& asked : topic.partitions) {
      const Lookup found =
          find_partition(context, access, Operation::kDescribe, topic.topic, asked.partition);
      auto& answer = topic_answer.partitions.emplace_back();
      answer.partition = asked.partition;
      answer.error_code = found.error;
      if (found.error != kafka::KafkaError::kNone) continue;
      context.send_to_shard(
          context.owner_of(found.id),
          EpochEndRequest{context.reply_address(token), finding->expect_last(), found.id,
                          asked.current_leader_epoch, asked.leader_epoch});
    }
  }
  finish_or_wait(context, token, std::move(finding));
}

}  // namespace millrace::broker
