#pragma once

#include "controller/metadata/tier.h"

namespace millrace::controller {

/// Records and commands have TierState messages with the same fields.
template <class Message>
void fill_tier_state(const TierState& from, Message& to) {
  to.set_version(from.version.value());
  to.set_start(from.start.value());
  to.set_lowest_fetch_offset(from.lowest_fetch_offset.value());
  to.set_end(from.end.value());
  to.set_last_epoch(from.last_epoch.value());
  to.set_manifest(from.manifest);
  to.set_manifest_bytes(from.manifest_bytes);
}

template <class Message>
TierState read_tier_state(const Message& from) {
  return {
      Offset(from.version()), Offset(from.start()),           Offset(from.lowest_fetch_offset()),
      Offset(from.end()),     LeaderEpoch(from.last_epoch()), from.manifest(),
      from.manifest_bytes()};
}

}  // namespace millrace::controller
