#pragma once

#include <map>
#include <memory>
#include <optional>
#include <type_traits>
#include <vector>

#include "broker/handler_support/leader_hints.h"
#include "broker/handler_support/share_acquisition.h"

namespace millrace::broker {

/// What ShareFetch and ShareAcknowledge requests have in common.
struct ShareRequest {
  ShareMemberId who;
  std::int32_t session_epoch = 0;
  bool is_renewal = false;
  std::map<TopicPartitionId, std::vector<Acknowledgement>> acknowledgements{};
  // Only of ShareFetch:
  std::vector<TopicPartitionId> added{};
  std::vector<TopicPartitionId> forgotten{};
  ShareFetchBudget budget{};
  Duration wait{0};
};

/// Takes the fields that both kinds of request have.
template <class Request>
ShareRequest share_request_of(Request& request) {
  ShareRequest common{{request.group_id.value_or(""), request.member_id.value_or("")},
                      request.share_session_epoch,
                      request.is_renew_ack};
  for (auto& topic : request.topics) {
    for (auto& partition : topic.partitions) {
      for (auto& batch : partition.acknowledgement_batches) {
        common.acknowledgements[{topic.topic_id, partition.partition_index}].push_back(
            {batch.first_offset, batch.last_offset, std::move(batch.acknowledge_types)});
      }
    }
  }
  return common;
}

/// A ShareFetch or ShareAcknowledge request. It advances the member's session, and then sends the
/// acknowledgements and acquires records at the same time. It replies when both have ended.
class PendingShareRequest : public PendingRequest {
 public:
  PendingShareRequest(Call call, ShareRequest request)
      : PendingRequest(std::move(call)), request_(std::move(request)) {}

  /// Checks the request, and replies or leaves it with PendingRequests.
  static void start(HandlerContext& context, std::unique_ptr<PendingShareRequest> pending);

  bool on_any_response(HandlerContext& context, AnyResponse response) final;
  bool on_deadline(HandlerContext& context) final;
  void on_abandoned(HandlerContext& context) final;

 protected:
  struct PartitionResult {
    ShareOutcome acknowledged{};
    AcquiredPartition acquired{};
  };

  virtual void reply(HandlerContext& context) = 0;

  /// Makes the response, except the fields of each partition that `fill` sets. `fill` returns the
  /// partition's error that may deserve a leader hint.
  template <class Response, class Fill>
  Response make_response(HandlerContext& context, Fill fill);

  std::map<TopicPartitionId, PartitionResult> results_;

 private:
  [[nodiscard]] ShareOutcome check(HandlerContext& context) const;
  ShareOutcome check_partition(HandlerContext& context, const TopicPartitionId& id);
  void on_session(HandlerContext& context, ShareSessionResponse& session);
  void acknowledge(HandlerContext& context);
  void acquire(HandlerContext& context, std::vector<TopicPartitionId> partitions);
  bool try_finish(HandlerContext& context);

  ShareRequest request_;
  Token token_ = 0;
  ShareOutcome outcome_;  // of the whole request
  Duration lock_duration_{0};
  std::map<TopicId, bool> may_read_;
  bool has_session_ = false;
  bool has_waited_ = false;       // the deadline has passed
  bool awaits_deadline_ = false;  // the client would repeat a failed request at once
  std::size_t outstanding_acknowledgements_ = 0;
  std::optional<ShareAcquisition> acquisition_;
};

template <class Response, class Fill>
Response PendingShareRequest::make_response(HandlerContext& context, Fill fill) {
  constexpr HintVersions kShareHints{0, 0};
  Response response;
  response.error_code = outcome_.error;
  if (outcome_.is_error()) response.error_message = outcome_.message;
  response.acquisition_lock_timeout_ms = static_cast<std::int32_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(lock_duration_).count());
  for (auto& [id, result] : results_) {
    if (response.responses.empty() || response.responses.back().topic_id != id.topic_id)
      response.responses.emplace_back().topic_id = id.topic_id;
    auto& row = response.responses.back().partitions.emplace_back();
    row.partition_index = id.partition;
    struct {
      kafka::KafkaError error_code;
      std::remove_reference_t<decltype(row.current_leader)>& current_leader;
    } hinted{fill(id, result, row), row.current_leader};
    row.current_leader.leader_id = kNoNode;
    row.current_leader.leader_epoch = kNoLeaderEpoch;
    add_leader_hint(context.metadata(), call_, kShareHints, id, hinted, response.node_endpoints);
  }
  return response;
}

}  // namespace millrace::broker
