#include "broker/handlers/27_write_txn_markers.h"

#include <array>

#include "broker/handler_support/transaction_forwarding.h"
#include "broker/requests/error_map.h"
#include "broker/requests/fan_out_request.h"
#include "broker/transactions/messages.h"

namespace millrace::broker {

using kafka::KafkaError;

namespace {

class PendingWriteTxnMarkers final : public FanOutRequest<AppendResponse> {
 public:
  explicit PendingWriteTxnMarkers(Call call) : FanOutRequest(std::move(call), 0) {}

  kafka::WriteTxnMarkersResponse response;

  /// The slot for the partition that was added to the response last.
  std::uint32_t expect_last() {
    const auto& topics = response.markers.back().topics;
    places_.push_back(
        {response.markers.size() - 1, topics.size() - 1, topics.back().partitions.size() - 1});
    responses_.emplace_back();
    expect();
    return static_cast<std::uint32_t>(places_.size() - 1);
  }

  void finish(HandlerContext& context) override {
    for (std::size_t slot = 0; slot < places_.size(); ++slot) {
      const auto& [marker, topic, partition] = places_[slot];
      if (const auto& error = responses_[slot].error)
        response.markers[marker].topics[topic].partitions[partition].error_code =
            to_kafka(error->code);
    }
    context.reply(call_, response);
  }

 private:
  std::vector<std::array<std::size_t, 3>> places_;
};

KafkaError check_written_marker(const MetadataView& metadata,
                                const kafka::WriteTxnMarkersRequest::WritableTxnMarker& marker) {
  if (!has_transactions(metadata)) return KafkaError::kUnsupportedVersion;
  const bool is_abort = !marker.transaction_result && marker.producer_id >= ProducerId(0) &&
                        marker.producer_epoch >= ProducerEpoch(0);
  return is_abort ? KafkaError::kNone : KafkaError::kInvalidRequest;
}

}  // namespace

void start_write_txn_markers(HandlerContext& context, Call call,
                             kafka::WriteTxnMarkersRequest request) {
  const Access access = context.access(call);
  const bool is_allowed =
      access.unaudited().cluster(Operation::kClusterAction) || access.cluster(Operation::kAlter);
  const controller::MetadataImage& image = context.metadata().image();
  const Token token = context.pending().next_token();
  auto aborting = std::make_unique<PendingWriteTxnMarkers>(std::move(call));
  for (const auto& marker : request.markers) {
    const KafkaError error = is_allowed ? check_written_marker(context.metadata(), marker)
                                        : KafkaError::kClusterAuthorizationFailed;
    auto& result = aborting->response.markers.emplace_back();
    result.producer_id = marker.producer_id;
    for (const auto& asked : marker.topics) {
      result.topics.emplace_back().name = asked.name;
      const controller::Topic* const topic = image.topic(std::string_view(asked.name));
      for (const PartitionIndex index : asked.partition_indexes) {
        const TopicPartitionId id{topic == nullptr ? TopicId() : topic->id, index};
        const controller::Partition* const state = image.partition(id);
        const bool is_unknown = error == KafkaError::kNone && state == nullptr;
        result.topics.back().partitions.push_back(
            {index, is_unknown ? KafkaError::kUnknownTopicOrPartition : error, {}});
        if (error != KafkaError::kNone || state == nullptr) continue;
        context.send_to_shard(context.owner_of(id),
                              AbortTransactionRequest{context.reply_address(token),
                                                      aborting->expect_last(),
                                                      id,
                                                      state->leader_epoch,
                                                      {marker.producer_id, marker.producer_epoch},
                                                      marker.coordinator_epoch});
      }
    }
  }
  if (aborting->is_complete()) return aborting->finish(context);
  context.pending().add(token, std::move(aborting));
}

}  // namespace millrace::broker
