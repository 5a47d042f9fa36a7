#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "broker/handler_support/group_forwarding.h"

namespace millrace::broker {

/// An OffsetCommit or TxnOffsetCommit request that waits for the coordinator to store the offsets.
template <class Response>
class PendingOffsetCommit final : public PendingRequestFor<GroupCoordinatorResponse> {
 public:
  /// Converts an error code to one that a client with this request version understands.
  using ErrorMapper = kafka::KafkaError (*)(kafka::KafkaError error, std::int16_t version);

  explicit PendingOffsetCommit(Call call, ErrorMapper map_error = nullptr)
      : PendingRequestFor(std::move(call)), map_error_(map_error) {}

  Response response;

  /// Marks the last partition in `response` as waiting for a result from the coordinator.
  void expect_last() {
    places_.emplace_back(response.topics.size() - 1, response.topics.back().partitions.size() - 1);
  }

  bool on_response(HandlerContext& context, GroupCoordinatorResponse& answer) override {
    finish(context, std::get<OffsetErrors>(answer.response).errors);
    return true;
  }

  void finish(HandlerContext& context, const std::vector<kafka::KafkaError>& errors) {
    for (std::size_t i = 0; i < places_.size(); ++i) {
      response.topics[places_[i].first].partitions[places_[i].second].error_code =
          map_error_ == nullptr ? errors[i] : map_error_(errors[i], call_.version);
    }
    context.reply(call_, response);
  }

 private:
  const ErrorMapper map_error_;
  std::vector<std::pair<std::size_t, std::size_t>> places_;  // topic and partition in the response
};

template <class Response>
void commit_offsets(HandlerContext& context, const GroupCoordinatorLookup& place,
                    CommitOffsets commit,
                    std::unique_ptr<PendingOffsetCommit<Response>> committing) {
  if (place.error != kafka::KafkaError::kNone || commit.offsets.empty())
    return committing->finish(context, std::vector(commit.offsets.size(), place.error));
  const Token token = context.pending().next_token();
  send_to_group_coordinator(context, committing->call(), token, 0, place.id, std::move(commit));
  context.pending().add(token, std::move(committing));
}

}  // namespace millrace::broker
