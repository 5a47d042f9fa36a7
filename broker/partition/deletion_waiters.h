#pragma once

#include <functional>
#include <vector>

#include "broker/partition/messages.h"
#include "broker/shard_output.h"

namespace millrace::broker {

/// DeleteRecords requests for one partition that wait for its other replicas to have the new log
/// start. Owned by the LeaderRole. Each is answered exactly once.
class DeletionWaiters {
 public:
  struct Waiter {
    ShardIndex reply_to;
    AdvanceLogStartResponse answer;
    Offset upto;
    MonotonicTime deadline;
  };

  void add(Waiter waiter) { waiters_.push_back(std::move(waiter)); }
  [[nodiscard]] bool empty() const { return waiters_.empty(); }

  /// Completes the requests up to `log_start`. Requires: no replica that may become the leader has
  /// a record below it.
  void complete(Offset log_start, ShardOutput& output);
  void expire(MonotonicTime now, ShardOutput& output);
  void fail_all(const Error& error, ShardOutput& output);

 private:
  /// Responds to the waiters for which `take` returns true; `take` fills in their responses.
  void answer_if(const std::function<bool(Waiter&)>& take, ShardOutput& output);

  std::vector<Waiter> waiters_;
};

}  // namespace millrace::broker
