#include "broker/handlers/61_describe_producers.h"

#include "broker/handlers/error_map.h"
#include "broker/handlers/lookup.h"
#include "broker/handlers/partition_gathering.h"
#include "broker/handlers/repeat_limit.h"

namespace millrace::broker {

namespace {

class FindingProducers final
    : public PartitionGathering<ProducersAnswer, kafka::DescribeProducersResponse> {
 public:
  using PartitionGathering::PartitionGathering;

  void fill(PartitionAnswer& to, const ProducersAnswer& from) override {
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

void start_describe_producers(Desk& desk, Call call, kafka::DescribeProducersRequest request) {
  const Token token = desk.next_token();
  const Access access = desk.access(call);
  auto finding = std::make_unique<FindingProducers>(call);
  RepeatLimit<TopicPartitionId> repeats;
  for (const auto& topic : request.topics) {
    auto& topic_answer = finding->response.topics.emplace_back();
    topic_answer.name = topic.name;
    for (const PartitionIndex asked : topic.partition_indexes) {
      const Lookup found = find_partition(desk, access, Operation::kRead, topic.name, asked);
      auto& answer = topic_answer.partitions.emplace_back();
      answer.partition_index = asked;
      answer.error_code = found.error;
      if (found.error == kafka::KafkaError::kNone && !repeats.admits(found.id))
        answer.error_code = kafka::KafkaError::kInvalidRequest;
      if (answer.error_code != kafka::KafkaError::kNone) continue;
      desk.ask(desk.owner_of(found.id),
               ProducersAsk{desk.asker(token), finding->expect_last(), found.id});
    }
  }
  finish_or_keep(desk, token, std::move(finding));
}

}  // namespace millrace::broker
