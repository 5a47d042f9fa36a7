#include "broker/handlers/78_share_fetch.h"

#include <algorithm>

#include "broker/handler_support/client_traffic.h"
#include "broker/handler_support/fetch_quota.h"
#include "broker/handler_support/pending_share_request.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;
using kafka::ShareFetchResponse;

constexpr std::int8_t kRecordLimitMode = 1;

class PendingShareFetch final : public PendingShareRequest {
 public:
  using PendingShareRequest::PendingShareRequest;

 private:
  void reply(HandlerContext& context) override {
    std::size_t record_bytes = 0;
    const auto fill = [&](const TopicPartitionId& id, PartitionResult& result,
                          ShareFetchResponse::PartitionData& row) {
      AcquiredPartition& acquired = result.acquired;
      row.error_code = acquired.outcome.error;
      if (acquired.outcome.is_error()) row.error_message = acquired.outcome.message;
      row.acknowledge_error_code = result.acknowledged.error;
      if (result.acknowledged.is_error())
        row.acknowledge_error_message = result.acknowledged.message;
      for (const AcquiredRange& range : acquired.ranges)
        row.acquired_records.push_back({range.first, range.end - 1, range.delivery_count, {}});
      if (!acquired.ranges.empty()) count(context, id, acquired.batches.size());
      record_bytes += acquired.batches.size();
      row.records = std::move(acquired.batches);
      return row.error_code != KafkaError::kNone ? row.error_code : row.acknowledge_error_code;
    };
    const auto response = make_response<ShareFetchResponse>(context, fill);
    charge_fetched_bytes(context, call_, record_bytes);
    context.reply(call_, response);
  }

  void count(HandlerContext& context, const TopicPartitionId& id, std::size_t bytes) const {
    const controller::Topic* const topic = context.metadata().image().topic(id.topic_id);
    if (topic == nullptr) return;
    TopicCounters& counters = context.topic_counters(topic->name);
    ++counters.fetch_requests;
    counters.bytes_out += bytes;
    const auto rack =
        rack_of_address(context.metadata().racks().of_clients, call_.context.client_host);
    count_fetched_bytes(context, call_, topic->name, bytes, {std::string(rack)});
  }
};

}  // namespace

void start_share_fetch(HandlerContext& context, Call call, kafka::ShareFetchRequest request) {
  ShareRequest fetch = share_request_of(request);
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions)
      fetch.added.push_back({topic.topic_id, partition.partition_index});
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const PartitionIndex index : topic.partitions)
      fetch.forgotten.push_back({topic.topic_id, index});
  }
  fetch.budget = {request.max_records,
                  std::min<std::int64_t>(request.max_bytes,
                                         static_cast<std::int64_t>(admit_fetch(context, call))),
                  request.share_acquire_mode == kRecordLimitMode};
  fetch.wait = std::min<Duration>(std::chrono::milliseconds(request.max_wait_ms), kFetchWaitMax);
  PendingShareRequest::start(
      context, std::make_unique<PendingShareFetch>(std::move(call), std::move(fetch)));
}

}  // namespace millrace::broker
