#pragma once

#include <functional>
#include <vector>

#include "broker/partition/messages.h"
#include "broker/shard_output.h"

namespace millrace::broker {

/// The DeleteRecords requests for one partition that wait until the followers have the new log
/// start offset. Each request gets exactly one response. Owned by the LeaderRole.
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

  /// Responds with success to the requests whose deletion offset is at most `log_start`. Requires:
  /// no replica that may become the leader has a record below `log_start`.
  void complete(Offset log_start, ShardOutput& output);
  void expire(MonotonicTime now, ShardOutput& output);
  void fail_all(const Error& error, ShardOutput& output);

 private:
  /// Responds to the waiters for which `take` returns true; `take` fills in their responses.
  void answer_if(const std::function<bool(Waiter&)>& take, ShardOutput& output);

  std::vector<Waiter> waiters_;
};

}  // namespace millrace::broker
