#pragma once

#include "broker/tier/tier_context.h"

namespace millrace::broker {

/// Restarts a replica's log from the bucket, if the replica waits for that. Usually the log becomes
/// empty at the tier's end. A leader that needs local records downloads them all. Owned by the
/// TierHost.
class TierRestart {
 public:
  /// Returns whether a download is in progress.
  bool advance(TierContext& context, Partition& partition);

 private:
  Status restart_at_end(TierContext& context, Partition& partition);
  Status download(TierContext& context, Partition& partition);

  /// A busy leader may commit new manifests faster than they can be loaded.
  std::optional<controller::TierState> loading_;
  LeaderEpoch download_epoch_ = kNoLeaderEpoch;  // in which the log was emptied for the download
};

/// Ends the leader's open transactions that the manifest has decided, as soon as that is cached.
void maybe_restore_markers(TierContext& context, Partition& partition);

}  // namespace millrace::broker
