#include "node/kafka_listener/handshakes.h"

namespace millrace::node {

Handshakes::Place Handshakes::enter(Guest& guest) {
  return silent_.insert(silent_.end(), Entry{&guest, clock_.now()});
}

void Handshakes::begin(Place place) {
  if (under_way_.size() == kAtOnceMax) under_way_.front().guest->on_timeout();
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
    while (!list->empty() && now - list->front().since >= kTime) list->front().guest->on_timeout();
  }
}

}  // namespace millrace::node
