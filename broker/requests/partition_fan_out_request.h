#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "broker/requests/fan_out_request.h"

namespace millrace::broker {

/// A FanOutRequest whose Kafka response has the form topics[].partitions[]. The handler appends
/// each partition to `response`, and either rejects the partition or sends a request to the
/// partition's shard.
template <class ShardResponse, class Response>
class PartitionFanOutRequest : public FanOutRequest<ShardResponse> {
 public:
  using TopicResult = typename decltype(Response::topics)::value_type;
  using PartitionResult = typename decltype(TopicResult::partitions)::value_type;

  explicit PartitionFanOutRequest(Call call) : FanOutRequest<ShardResponse>(std::move(call), 0) {}

  Response response;

  /// Registers that a shard will respond for the partition that was last appended to `response`.
  /// Returns the slot to put into the request to that shard.
  std::uint32_t expect_last() {
    positions_.emplace_back(response.topics.size() - 1,
                            response.topics.back().partitions.size() - 1);
    this->responses_.emplace_back();
    this->expect();
    return static_cast<std::uint32_t>(positions_.size() - 1);
  }

  void finish(HandlerContext& context) override {
    for (std::size_t slot = 0; slot < positions_.size(); ++slot) {
      fill(response.topics[positions_[slot].first].partitions[positions_[slot].second],
           this->responses_[slot]);
    }
    context.reply(this->call_, response);
  }

  virtual void fill(PartitionResult& to, const ShardResponse& from) = 0;

 private:
  std::vector<std::pair<std::size_t, std::size_t>> positions_;  // by slot: topic, partition
};

}  // namespace millrace::broker
