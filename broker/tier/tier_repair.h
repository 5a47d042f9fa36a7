#pragma once

#include "broker/tier/tier_context.h"

namespace millrace::broker {

/// The most shared objects that a TierRepair searches.
inline constexpr std::size_t kSearchedDirectoriesMax = 4096;

/// Closes a gap between the tier's end and the start of the leader's log. Either `storage
/// recover-quorum` has lost commits, whose manifests are still in the bucket, or this replica has
/// deleted the records before the topic was tiered. Owned by the LeaderTier while there is a gap.
class TierRepair {
 public:
  /// `replica` outlives this object.
  TierRepair(TierContext& context, const LocalReplica& replica)
      : context_(context), replica_(replica) {}

  /// Returns the tier to commit, once it is known.
  std::optional<controller::TierState> advance();

 private:
  void add_folders_of(const Uuid& store);
  void add_other_stores(const storage::ObjectResponse& stores);
  void list(std::string page_token);
  void on_listed(const storage::ObjectResponse& response);
  void consider(const storage::TierEntry& manifest);
  [[nodiscard]] std::int64_t first_lost_round() const;
  void read_next_directory();
  void on_failure(const Error& error);

  TierContext& context_;
  const LocalReplica& replica_;
  CallbackScope scope_;
  TierBackoff backoff_;
  std::vector<std::string> folders_;                             // that are not listed yet
  std::multimap<std::int64_t, storage::TierEntry> directories_;  // of shared objects, by round
  bool is_listing_ = false;
  bool is_listed_ = false;
  std::optional<storage::TierEntry> manifest_;  // the first that reaches the log
};

}  // namespace millrace::broker
