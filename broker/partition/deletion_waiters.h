#pragma once

#include <functional>
#include <vector>

#include "broker/partition/messages.h"
#include "broker/shard_output.h"

namespace millrace::broker {

/// DeleteRecords requests about one partition that wait for its other replicas to have the new log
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

  /// No replica that may lead has a record below `log_start` any more.
  void complete(Offset log_start, ShardOutput& outbox);
  void expire(MonotonicTime now, ShardOutput& outbox);
  void fail_all(const Error& error, ShardOutput& outbox);

 private:
  /// Answers those for which `take` says so; it sets the rest of their answer.
  void answer_if(const std::function<bool(Waiter&)>& take, ShardOutput& outbox);

  std::vector<Waiter> waiters_;
};

}  // namespace millrace::broker
