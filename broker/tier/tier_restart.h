#pragma once

#include "broker/tier/tier_context.h"

namespace millrace::broker {

/// Restarts the replica's log at the tier's end if it waits for that, as soon as the manifest is
/// cached.
/// `loading` keeps that manifest between calls, since a busy leader may commit new ones faster.
void maybe_restart_from_tier(TierContext& context, Partition& partition,
                             std::optional<controller::TierState>& loading);

/// Ends the leader's open transactions that the manifest has decided, as soon as that is cached.
void maybe_restore_markers(TierContext& context, Partition& partition);

}  // namespace millrace::broker
