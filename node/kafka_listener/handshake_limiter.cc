#include "node/kafka_listener/handshake_limiter.h"

namespace millrace::node {

HandshakeLimiter::Place HandshakeLimiter::enter(Stream& stream) {
  return silent_.insert(silent_.end(), Entry{&stream, clock_.now()});
}

void HandshakeLimiter::begin(Place place) {
  if (in_progress_.size() == kConcurrentMax) in_progress_.front().stream->on_timeout();
  in_progress_.splice(in_progress_.end(), silent_, place);
  place->has_begun = true;
  place->since = clock_.now();
}

void HandshakeLimiter::leave(Place place) {
  (place->has_begun ? in_progress_ : silent_).erase(place);
}

void HandshakeLimiter::sweep() {
  const auto now = clock_.now();
  for (auto* const list : {&in_progress_, &silent_}) {
    while (!list->empty() && now - list->front().since >= kTimeout)
      list->front().stream->on_timeout();
  }
}

}  // namespace millrace::node
