#include "broker/handlers/79_share_acknowledge.h"

#include "broker/handler_support/pending_share_request.h"

namespace millrace::broker {

namespace {

using kafka::ShareAcknowledgeResponse;

class PendingShareAcknowledge final : public PendingShareRequest {
 public:
  using PendingShareRequest::PendingShareRequest;

 private:
  void reply(HandlerContext& context) override {
    const auto fill = [](const TopicPartitionId&, const PartitionResult& result,
                         ShareAcknowledgeResponse::PartitionData& row) {
      if (result.acknowledged.is_error()) row.error_message = result.acknowledged.message;
      return row.error_code = result.acknowledged.error;
    };
    context.reply(call_, make_response<ShareAcknowledgeResponse>(context, fill));
  }
};

}  // namespace

void start_share_acknowledge(HandlerContext& context, Call call,
                             kafka::ShareAcknowledgeRequest request) {
  ShareRequest common = share_request_of(request);
  // Clients wait for a result for each partition that they have named.
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions)
      common.acknowledgements.try_emplace({topic.topic_id, partition.partition_index});
  }
  PendingShareRequest::start(
      context, std::make_unique<PendingShareAcknowledge>(std::move(call), std::move(common)));
}

}  // namespace millrace::broker
