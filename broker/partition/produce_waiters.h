#pragma once

#include <array>
#include <deque>
#include <functional>

#include "broker/partition/messages.h"

namespace millrace::broker {

/// The progress of the log and its replicas, which decides whether an append has its acks.
struct AckProgress {
  Offset written_end;
  Offset durable_end;  // or written, with durability=memory
  Offset high_watermark;
};

/// The appends that are in one partition's log, but do not satisfy their `acks` setting yet. Each
/// gets exactly one response. Owned by the LeaderRole.
class ProduceWaiters {
 public:
  using Answer = std::function<void(ShardIndex, AppendResponse)>;

  struct Waiter {
    ReplyAddress reply_to;
    AppendResponse answer;  // the response if the append succeeds
    Offset end_offset;      // after its last record
    std::int16_t acks = -1;
    MonotonicTime deadline;
    bool is_idempotent = false;  // a retry of the append cannot create duplicates
  };

  void add(Waiter waiter);
  [[nodiscard]] bool empty() const { return size() == 0; }
  [[nodiscard]] std::size_t size() const;

  /// Responds to the appends that have their acks.
  void complete(const AckProgress& progress, Offset log_start, const Answer& answer);
  /// Fails the appends that have records at or above `from`.
  void fail_from(Offset from, const Error& error, const Answer& answer);
  void fail_all(const Error& error, const Answer& answer) { fail_from(kNoOffset, error, answer); }
  /// Fails the idempotent appends with acks=all.
  void fail_idempotent(const Error& error, const Answer& answer);
  /// Fails the appends with these acks, except those whose deadline is kUntilDecided.
  void fail_with_acks(std::int16_t acks, const Error& error, const Answer& answer);
  /// Fails the appends with acks=all whose deadline has passed. Appends with acks=0 or acks=1 never
  /// time out: they wait only for the leader's own write to succeed or fail, and a timeout would
  /// make the producer send the records again.
  void expire(MonotonicTime now, const Answer& answer);

 private:
  using Queue = std::deque<Waiter>;  // in order of end offsets

  [[nodiscard]] Queue& queue(std::int16_t acks) { return queues_[acks == -1 ? 2 : acks]; }
  static void answer_front(Queue& queue, const Answer& answer);
  /// Removes the appends for which `take` returns true, and fails them with `error`.
  static void fail_if(Queue& queue, const std::function<bool(const Waiter&)>& take,
                      const Error& error, const Answer& answer);

  std::array<Queue, 3> queues_;  // by acks: 0, 1, all
};

}  // namespace millrace::broker
