#include "broker/handler_support/share_acquisition.h"

#include <algorithm>

#include "broker/limits.h"

namespace millrace::broker {

ShareAcquisition::ShareAcquisition(HandlerContext& context, Token token, ShareMemberId who,
                                   std::vector<TopicPartitionId> partitions,
                                   ShareFetchBudget budget)
    : token_(token), who_(std::move(who)), budget_(budget) {
  // Each request begins with another partition, so that none is starved.
  constexpr std::uint64_t kSpread = 0x9E3779B97F4A7C15;  // 2^64 by the golden ratio
  const auto first = static_cast<std::ptrdiff_t>((token * kSpread >> 32) % partitions.size());
  std::ranges::rotate(partitions, partitions.begin() + first);
  std::vector<ShardIndex> order;
  for (const TopicPartitionId& id : partitions) {
    const ShardIndex owner = context.owner_of(id);
    const auto [owned, is_new] = by_shard_.try_emplace(owner);
    if (is_new) order.push_back(owner);
    owned->second.push_back(id);
  }
  for (const ShardIndex owner : order) to_ask_.push_back(by_shard_[owner]);
  advance(context);
}

void ShareAcquisition::on_response(HandlerContext& context, const AcquireResponse& response) {
  is_asking_ = false;
  budget_ = response.budget;
  if (!response.partitions.empty()) {
    may_wait_ = false;
    // A partition that has woken the fetch meanwhile may be one of those that have responded.
    for (const AcquiredPartition& each : response.partitions)
      std::erase(to_ask_, std::vector{each.id});
  }
  advance(context);
}

void ShareAcquisition::on_wakeup(HandlerContext& context, const ShareWakeup& wakeup) {
  if (!may_wait_) return;
  to_ask_.push_back({wakeup.id});
  advance(context);
}

void ShareAcquisition::stop_waiting(HandlerContext& context) {
  may_wait_ = false;
  advance(context);
}

void ShareAcquisition::advance(HandlerContext& context) {
  if (is_asking_ || has_ended_) return;
  if (to_ask_.empty() || budget_.is_spent()) {
    if (!may_wait_) end(context, false);
    return;
  }
  // A request that may still wait is asked again at once after a read without memory.
  if (may_wait_) budget_.awaits_memory_until = context.now().mono + kFetchMemoryWaitMax;
  const ShardIndex owner = context.owner_of(to_ask_.front().front());
  context.send_to_shard(owner, AcquireRequest{context.reply_address(token_), who_,
                                              std::move(to_ask_.front()), budget_});
  to_ask_.pop_front();
  is_asking_ = true;
}

void ShareAcquisition::end(HandlerContext& context, bool is_abandoned) {
  has_ended_ = true;
  may_wait_ = false;
  for (const auto& [owner, partitions] : by_shard_) {
    context.send_to_shard(
        owner, EndShareFetch{context.reply_address(token_), who_.group, partitions, is_abandoned});
  }
}

}  // namespace millrace::broker
