#include <set>

#include "controller/ops/ops.h"
#include "controller/ops/refusal.h"

namespace millrace::controller {

namespace {

bool accepts_tier_commit(const Context& context, const CommitTiers& command,
                         const TierCommit& commit) {
  const auto& [id, next] = commit.record;
  const Partition* const partition = context.image.partition(id);
  if (partition == nullptr || partition->leader != command.broker ||
      partition->leader_epoch != commit.leader_epoch)
    return false;
  const TierState* const current = context.image.tier(id);
  if (commit.replaced_version != (current != nullptr ? current->version : kNoOffset)) return false;
  const bool is_enabled =
      context.settings.topic_bool(context.image.topic(id.topic_id)->configs, kRemoteStorageEnable);
  if (!next) return current != nullptr && !is_enabled;
  if (!next->is_valid() || next->required_version() > context.image.version_level()) return false;
  if (current == nullptr) return is_enabled && next->is_empty() && !next->tail;
  const bool has_new_manifest = (!next->is_empty() && next->manifest != current->manifest) ||
                                (next->tail && next->tail != current->tail);
  if (has_new_manifest && (command.store.is_zero() || command.store != context.image.tier_store()))
    return false;
  if (has_new_manifest && commit.oldest_round < context.image.backups().status().floor)
    return false;
  return next->start >= current->start && next->end >= current->end;
}

}  // namespace

Plan plan(const Context& context, const CommitTiers& command) {
  if (context.image.version_level() < kTierVersion)
    return refuse(ErrorCode::kUnsupportedVersion, "tiered storage needs millrace.version 5");
  if (command.commits.size() > kTierCommitsMax)
    return refuse(ErrorCode::kInvalidRequest, "too many partitions in one commit of tiers");
  Plan plan;
  if (context.image.tier_store().is_zero() && !command.store.is_zero() &&
      !context.image.backups().status().other_stores.contains(command.store))
    plan.records.emplace_back(TierStoreRecord{command.store});
  std::set<TopicPartitionId> seen;
  for (const TierCommit& commit : command.commits) {
    if (!seen.insert(commit.record.id).second || !accepts_tier_commit(context, command, commit))
      continue;
    TierRecord record = commit.record;
    if (record.state) record.state->version = context.image.end_offset();
    plan.records.emplace_back(std::move(record));
  }
  return plan;
}

}  // namespace millrace::controller
