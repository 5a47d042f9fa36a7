#include "node/kafka_listener/handshakes.h"

namespace millrace::node {

Handshakes::Place Handshakes::enter(Stream& stream) {
  return silent_.insert(silent_.end(), Entry{&stream, clock_.now()});
}

void Handshakes::begin(Place place) {
  if (under_way_.size() == kAtOnceMax) under_way_.front().stream->on_timeout();
  under_way_.splice(under_way_.end(), silent_, place);
  place->has_begun = true;
  place->since = clock_.now();
}

void Handshakes::leave(Place place) {
  (place->has_begun ? under_way_ : silent_).erase(place);
}

void Handshakes::sweep() {
  const auto now = clock_.now();
  for (auto* const list : {&under_way_, &silent_}) {
    while (!list->empty() && now - list->front().since >= kTime) list->front().stream->on_timeout();
  }
}

}  // namespace millrace::node
