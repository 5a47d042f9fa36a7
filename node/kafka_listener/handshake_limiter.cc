#include "node/kafka_listener/handshake_limiter.h"

namespace millrace::node {

HandshakeLimiter::Place HandshakeLimiter::enter(Stream& stream) {
  return silent_.insert(silent_.end(), Entry{&stream, clock_.now()});
}

std::list<HandshakeLimiter::Entry>& HandshakeLimiter::list_of(Stage stage) {
  if (stage == Stage::kSilent) return silent_;
  return stage == Stage::kQueued ? queued_ : in_progress_;
}

void HandshakeLimiter::move_to(Stage stage, Place place) {
  list_of(stage).splice(list_of(stage).end(), list_of(place->stage), place);
  place->stage = stage;
  place->since = clock_.now();
}

void HandshakeLimiter::begin(Place place) {
  if (in_progress_.size() == kConcurrentMax) in_progress_.front().stream->on_timeout();
  move_to(Stage::kInProgress, place);
}

bool HandshakeLimiter::try_begin(Place place) {
  if (queued_.empty() && try_admit()) {
    begin(place);
    return true;
  }
  move_to(Stage::kQueued, place);
  if (queued_.size() == 1) hooks_.on_queued();
  return false;
}

void HandshakeLimiter::leave(Place place) {
  list_of(place->stage).erase(place);
}

void HandshakeLimiter::resume() {
  for (int ended = 0; ended < kEndedPerResumeMax && !queued_.empty();) {
    if (clock_.now() - queued_.front().since >= kTimeout) {
      queued_.front().stream->on_timeout();
      ++ended;
    } else if (try_admit()) {
      Stream* const newest = queued_.back().stream;
      begin(std::prev(queued_.end()));
      if (!newest->on_admitted()) ++ended;
    } else {
      return;
    }
  }
}

void HandshakeLimiter::sweep() {
  const auto now = clock_.now();
  for (auto* const list : {&in_progress_, &silent_}) {
    while (!list->empty() && now - list->front().since >= kTimeout)
      list->front().stream->on_timeout();
  }
}

}  // namespace millrace::node
