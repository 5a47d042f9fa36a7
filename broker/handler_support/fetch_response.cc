#include "broker/handler_support/fetch_response.h"

#include "broker/handler_support/client_traffic.h"
#include "broker/handler_support/fetch_quota.h"
#include "broker/handler_support/leader_hints.h"
#include "broker/requests/error_map.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;
using PartitionData = kafka::FetchResponse::PartitionData;

class FetchResponseBuilder {
 public:
  FetchResponseBuilder(HandlerContext& context, Call& call, const ConsumerLocation& consumer,
                       FetchSession& session)
      : context_(context), call_(call), consumer_(consumer), session_(session) {}

  void add_idle(SlotIndex index) {
    if (!session_.on_response(index, false, false) && !session_.is_full_request()) return;
    const FetchSlot& slot = session_.slot(index);
    set_offsets(add_partition(slot), slot);
  }

  void add_read(SlotRead& read) {
    FetchSlot& slot = session_.slot(read.index);
    PartitionFetchResult& result = read.result;
    const KafkaError error = result.error ? to_kafka(result.error->code) : slot.refusal;
    const bool has_error = error != KafkaError::kNone;
    const bool is_new = session_.on_response(read.index, has_error, !result.records.empty());
    if (!is_new && !session_.is_full_request() && !result.diverging && slot.nearer == kNoNode)
      return;
    PartitionData& data = add_partition(slot);
    if (has_error) return set_error_or_hint(data, slot, error);
    set_offsets(data, slot);
    set_records(data, slot, result);
  }

  /// As in Kafka, a request counts once for each of its partitions.
  void count_request() {
    for (auto& [key, topic] : session_.topics()) {
      if (!topic.name.empty()) counters_of(topic).fetch_requests += topic.slots.size();
    }
  }

  BuiltFetchResponse take() { return std::move(built_); }

 private:
  PartitionData& add_partition(const FetchSlot& slot) {
    auto& topics = built_.response.responses;
    if (std::exchange(last_topic_, slot.topic) != slot.topic) {
      const auto& [key, topic] = *slot.topic;
      topics.emplace_back();
      topics.back().topic = key.name;
      topics.back().topic_id = key.id;
      // Only once: a client may alternate between topics.
      if (topics.size() == 1 && session_.is_full_request())
        topics.back().partitions.reserve(topic.slots.size());
    }
    PartitionData& data = topics.back().partitions.emplace_back();
    data.partition_index = slot.partition;
    data.high_watermark = kNoOffset;
    data.aborted_transactions.reset();
    data.records.emplace();
    return data;
  }

  void set_offsets(PartitionData& data, const FetchSlot& slot) const {
    data.high_watermark = slot.high_watermark;
    data.last_stable_offset = slot.last_stable_offset;
    data.log_start_offset = slot.log_start;
    if (session_.terms().read_committed) data.aborted_transactions.emplace();
  }

  void set_records(PartitionData& data, const FetchSlot& slot, PartitionFetchResult& result) {
    for (const storage::AbortedTransaction& aborted : result.aborted) {
      if (data.aborted_transactions)
        data.aborted_transactions->push_back({aborted.producer, aborted.first_offset, {}});
    }
    if (result.diverging && call_.version >= 12) {
      data.diverging_epoch.epoch = result.diverging->epoch;
      data.diverging_epoch.end_offset = result.diverging->end_offset;
    }
    data.preferred_read_replica = slot.nearer;
    const std::size_t bytes = result.records.size();
    built_.record_bytes += bytes;
    counters_of(slot.topic->second).bytes_out += bytes;
    count_fetched_bytes(context_, call_, slot.topic->second.name, bytes, consumer_);
    note_charged_records(call_, result.records);
    data.records = std::move(result.records);
  }

  void set_error_or_hint(PartitionData& data, FetchSlot& slot, KafkaError error) {
    const MetadataView& metadata = context_.metadata();
    switch (consumer_.gets_hint_without_error
                ? respond_to_old_epoch(metadata, slot, error, context_.now().mono)
                : OldEpochResponse::kErrorAndHint) {
      case OldEpochResponse::kErrorAndHint:
        return set_error(data, slot, error);
      case OldEpochResponse::kHintOnly:
        return set_current_leader(metadata, call_, kFetchHints, slot.id, data,
                                  built_.response.node_endpoints);
      case OldEpochResponse::kEmpty:
        built_.awaits_new_epoch = true;
    }
  }

  void set_error(PartitionData& data, const FetchSlot& slot, KafkaError error) {
    data.error_code = error;
    if (slot.id.topic_id.is_zero()) return;
    TopicCounters& counters = counters_of(slot.topic->second);
    ++counters.failed_fetch_requests;
    if (error == KafkaError::kOffsetOutOfRange) {
      ++counters.fetches_out_of_range;
      data.log_start_offset = slot.log_start;
    }
    const MetadataView& metadata = context_.metadata();
    if (has_to_ask_elsewhere(metadata, slot.id, error)) built_.has_to_ask_elsewhere = true;
    if (is_rejected_by_follower(metadata, slot, error)) {
      built_.is_rejected_by_follower = true;
      if (consumer_.can_miss_promotion)
        data.preferred_read_replica = leader_to_return_to(metadata, slot);
    }
    add_leader_hint(metadata, call_, kFetchHints, slot.id, data, built_.response.node_endpoints);
  }

  TopicCounters& counters_of(const SessionTopic& topic) {
    const bool is_valid = session_.terms().metadata_generation == context_.metadata().generation();
    return is_valid ? *topic.counters : context_.topic_counters(topic.name);
  }

  HandlerContext& context_;
  Call& call_;
  const ConsumerLocation& consumer_;
  FetchSession& session_;
  BuiltFetchResponse built_;
  const SessionTopics::value_type* last_topic_ = nullptr;
};

}  // namespace

BuiltFetchResponse build_fetch_response(HandlerContext& context, Call& call,
                                        const ConsumerLocation& consumer, const FetchScope& scope,
                                        std::span<SlotRead> reads) {
  FetchResponseBuilder builder(context, call, consumer, *scope.session);
  auto read = reads.begin();
  for (const SlotIndex index : scope.session->begin_response()) {
    if (read != reads.end() && read->index == index) {
      builder.add_read(*read++);
    } else {
      builder.add_idle(index);
    }
  }
  CHECK(read == reads.end());
  builder.count_request();
  BuiltFetchResponse built = builder.take();
  built.response.error_code = scope.error;
  built.response.session_id = scope.session_id;
  return built;
}

}  // namespace millrace::broker
