#include "broker/partition/deletion_waiters.h"

namespace millrace::broker {

void DeletionWaiters::answer_if(const std::function<bool(Waiter&)>& take, ShardOutput& output) {
  for (Waiter& waiter : std::exchange(waiters_, {})) {
    if (take(waiter)) {
      output.send(waiter.reply_to, std::move(waiter.answer));
    } else {
      waiters_.push_back(std::move(waiter));
    }
  }
}

void DeletionWaiters::complete(Offset log_start, ShardOutput& output) {
  answer_if(
      [&](Waiter& waiter) {
        waiter.answer.log_start = log_start;
        return log_start >= waiter.upto;
      },
      output);
}

void DeletionWaiters::expire(MonotonicTime now, ShardOutput& output) {
  answer_if(
      [&](Waiter& waiter) {
        if (waiter.deadline > now) return false;
        waiter.answer.error = Error{ErrorCode::kTimedOut,
                                    "the leader has deleted the records, but not every replica "
                                    "has made that durable within the timeout"};
        return true;
      },
      output);
}

void DeletionWaiters::fail_all(const Error& error, ShardOutput& output) {
  answer_if(
      [&](Waiter& waiter) {
        waiter.answer.error = error;
        return true;
      },
      output);
}

}  // namespace millrace::broker
