#pragma once

#include "broker/tier/tier_context.h"

namespace millrace::broker {

/// The most lookups by time that wait for the bucket on one shard.
inline constexpr std::size_t kRemoteLookupsMax = 4096;

/// Searches the bucket for ListOffsets. A lookup that finds nothing there returns to the
/// PartitionHost, for the local records. Owned by the TierHost.
class RemoteLookups {
 public:
  explicit RemoteLookups(TierContext& context) : context_(context) {}

  void start(const OffsetLookupRequest& request);
  /// Continues the lookups that wait for this partition's tier.
  void resume(const TopicPartitionId& id);

 private:
  struct Lookup {
    OffsetLookupRequest request;
    MonotonicTime deadline;
  };

  void advance(Lookup lookup);
  Status try_advance(Lookup& lookup, const LocalReplica& replica);
  void search(Lookup lookup, const TierReader::FoundBlock& found);
  void respond(const OffsetLookupRequest& request, Result<storage::FoundRecord> found);

  TierContext& context_;
  CallbackScope scope_;
  std::multimap<TopicPartitionId, Lookup> waiting_;
};

}  // namespace millrace::broker
