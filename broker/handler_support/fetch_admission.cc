#include "broker/handler_support/fetch_admission.h"

#include <algorithm>

#include "broker/handler_support/fetch_quota.h"

namespace millrace::broker {
namespace {

/// A fetch with a shorter wait gets its response at once, and a throttle time instead.
constexpr std::chrono::milliseconds kHeldFetchWaitMin{50};

class HeldFetch final : public PendingRequest {
 public:
  HeldFetch(HandlerContext& context, FetchCall fetch, ServeFetch serve)
      : PendingRequest(std::move(fetch.call)),
        request_(std::move(fetch.request)),
        deadline_(fetch.deadline),
        serve_(serve) {
    for (const auto& topic : request_.topics) weight_ += 1 + topic.partitions.size();
    for (const auto& topic : request_.forgotten_topics_data) weight_ += 1 + topic.partitions.size();
    context.counters().waiting_fetch_partitions += weight_;
  }

  bool on_deadline(HandlerContext& context) override {
    on_abandoned(context);
    serve_within_quota(context, {call_, std::move(request_), deadline_}, serve_);
    return true;
  }
  void on_abandoned(HandlerContext& context) override {
    context.counters().waiting_fetch_partitions -= std::exchange(weight_, 0);
  }

 private:
  kafka::FetchRequest request_;
  const MonotonicTime deadline_;
  const ServeFetch serve_;
  std::size_t weight_ = 1;  // an incremental fetch may name no partition
};

}  // namespace

void serve_within_quota(HandlerContext& context, FetchCall fetch, ServeFetch serve) {
  const MonotonicTime now = context.now().mono;
  const Duration left = std::max(fetch.deadline - now, Duration(0));
  const bool may_hold =
      fetch.request.max_wait_ms >= kHeldFetchWaitMin.count() &&
      context.counters().waiting_fetch_partitions < context.limits().waiting_fetch_partitions();
  fetch.bytes_max = admit_fetch(context, fetch.call, may_hold ? left : Duration::max());
  if (fetch.bytes_max > 0 || !may_hold || left == Duration(0))
    return serve(context, std::move(fetch));
  const Duration pause = std::min(left, fetch.call.context.quota->throttle_time(now));
  context.pending().add(context.pending().next_token(),
                        std::make_unique<HeldFetch>(context, std::move(fetch), serve), now + pause);
}

}  // namespace millrace::broker
