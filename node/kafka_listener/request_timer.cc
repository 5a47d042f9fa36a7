#include "node/kafka_listener/request_timer.h"

#include <algorithm>

#include "broker/dispatch/api_table.h"

namespace millrace::node {

void RequestTimer::on_dispatch(ByteView frame, MonotonicTime received, MonotonicTime now) {
  Moments& moments = in_flight_.emplace_back();
  if (frame.size() >= sizeof moments.api_key) moments.api_key = load_be<std::int16_t>(frame.data());
  moments.received = received;
  moments.dispatched = moments.handled = now;
}

void RequestTimer::on_handled(MonotonicTime now) {
  if (!in_flight_.empty()) in_flight_.back().handled = now;
}

void RequestTimer::on_reply(std::uint64_t sequence, MonotonicTime now) {
  in_flight_.at(sequence - first_sequence_).replied = now;
}

void RequestTimer::on_write(const Write& write, RequestTimes& times) {
  const std::size_t over = in_flight_.size() - write.in_flight;
  for (const Moments& moments : std::span(in_flight_).first(over)) {
    if (broker::find_api(moments.api_key) != nullptr) enter(moments, write, times[moments.api_key]);
  }
  in_flight_.erase(in_flight_.begin(), in_flight_.begin() + static_cast<std::ptrdiff_t>(over));
  first_sequence_ += over;
  if (in_flight_.empty()) return;
  Moments& next = in_flight_.front();
  if (next.replied && !next.sending) next.sending = write.began;
}

void RequestTimer::enter(const Moments& moments, const Write& write, RequestPhases& phases) {
  const MonotonicTime now = write.ended;
  const MonotonicTime replied = moments.replied.value_or(write.began);
  const MonotonicTime handled = std::min(moments.handled, replied);
  const MonotonicTime sending = moments.sending.value_or(write.began);
  phases.request_queue.add(moments.dispatched - moments.received, now);
  phases.local.add(handled - moments.dispatched, now);
  phases.remote.add(replied - handled, now);
  phases.response_queue.add(sending - replied, now);
  phases.response_send.add(now - sending, now);
  phases.total.add(now - moments.received, now);
}

}  // namespace millrace::node
