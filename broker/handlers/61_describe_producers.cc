#include "broker/handlers/61_describe_producers.h"

#include "broker/handler_support/lookup.h"
#include "broker/handler_support/repeat_limit.h"
#include "broker/requests/error_map.h"
#include "broker/requests/partition_fan_out_request.h"

namespace millrace::broker {

namespace {

class PendingDescribeProducers final
    : public PartitionFanOutRequest<ProducerStateResponse, kafka::DescribeProducersResponse> {
 public:
  using PartitionFanOutRequest::PartitionFanOutRequest;

  void fill(PartitionResult& to, const ProducerStateResponse& from) override {
    if (from.error) {
      to.error_code = to_kafka(from.error->code);
      to.error_message = from.error->message;
    }
    for (const auto& [id, entry] : from.producers) {
      auto& producer = to.active_producers.emplace_back();
      producer.producer_id = id;
      producer.producer_epoch = entry.epoch.value();
      producer.coordinator_epoch = entry.coordinator_epoch.value();
      producer.current_txn_start_offset = entry.open_from;
      producer.last_timestamp = entry.last_seen.value();
      if (entry.batches.empty()) continue;
      producer.last_sequence = entry.batches.back().last_sequence.value();
      producer.last_timestamp = entry.batches.back().timestamp.value();
    }
  }
};

}  // namespace

void start_describe_producers(HandlerContext& context, Call call,
                              kafka::DescribeProducersRequest request) {
  const Token token = context.pending().next_token();
  const Access access = context.access(call);
  auto finding = std::make_unique<PendingDescribeProducers>(call);
  RepeatLimit<TopicPartitionId> repeats;
  for (const auto& topic : request.topics) {
    auto& topic_answer = finding->response.topics.emplace_back();
    topic_answer.name = topic.name;
    for (const PartitionIndex asked : topic.partition_indexes) {
      const Lookup found = find_partition(context, access, Operation::kRead, topic.name, asked);
      auto& answer = topic_answer.partitions.emplace_back();
      answer.partition_index = asked;
      answer.error_code = found.error;
      if (found.error == kafka::KafkaError::kNone && !repeats.admits(found.id))
        answer.error_code = kafka::KafkaError::kInvalidRequest;
      if (answer.error_code != kafka::KafkaError::kNone) continue;
      context.send_to_shard(
          context.owner_of(found.id),
          ProducerStateRequest{context.reply_address(token), finding->expect_last(), found.id});
    }
  }
  finish_or_wait(context, token, std::move(finding));
}

}  // namespace millrace::broker
