#pragma once

#include <deque>
#include <map>
#include <vector>

#include "broker/requests/handler_context.h"
#include "broker/share/messages.h"

namespace millrace::broker {

/// Acquires the records of one ShareFetch request. It asks the shards of the partitions in turn,
/// with what is left of the budget. If none has records, it waits until a partition wakes it, and
/// asks that one again; so nothing is acquired for a request that has been answered. Owned by the
/// PendingShareRequest.
class ShareAcquisition {
 public:
  /// Sends the first AcquireRequest. Requires: there is a partition, and the budget is not spent.
  ShareAcquisition(HandlerContext& context, Token token, ShareMemberId who,
                   std::vector<TopicPartitionId> partitions, ShareFetchBudget budget);

  void on_response(HandlerContext& context, const AcquireResponse& response);
  void on_wakeup(HandlerContext& context, const ShareWakeup& wakeup);
  /// Ends the acquisition once all partitions have been asked.
  void stop_waiting(HandlerContext& context);
  /// Gives the records back, because the client will not get them.
  void abandon(HandlerContext& context) { end(context, true); }

  [[nodiscard]] bool has_ended() const { return has_ended_; }

 private:
  void advance(HandlerContext& context);
  void end(HandlerContext& context, bool is_abandoned);

  const Token token_;
  const ShareMemberId who_;
  ShareFetchBudget budget_;
  std::map<ShardIndex, std::vector<TopicPartitionId>> by_shard_;
  std::deque<std::vector<TopicPartitionId>> to_ask_;  // each has partitions of one shard
  bool is_asking_ = false;
  bool may_wait_ = true;
  bool has_ended_ = false;
};

}  // namespace millrace::broker
