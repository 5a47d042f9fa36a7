#include "broker/tier/tier_host.h"

#include "broker/tier/tier_restart.h"
#include "controller/metadata/backup_schedule.h"
#include "health/node_health.h"

namespace millrace::broker {

namespace {

constexpr Duration kTierCommitInterval = std::chrono::milliseconds(250);

}  // namespace

TierHost::TierHost(ShardContext& shard, PartitionHost& partitions) : context_{shard, partitions} {
  partitions.context().tier_reader = &context_.reader;
}

void TierHost::on_metadata(const HostedPartitions& hosted,
                           std::span<const TopicPartitionId> reopened) {
  if (is_closed_) return;
  take_settings();
  take_upload_requests();
  for (const TopicPartitionId& id : reopened) tiered_.erase(id);
  for (const HostedPartition& each : hosted.assigned) {
    if (each.tier || each.config.tier.is_enabled) tiered_.try_emplace(each.id);
    if (!each.tier) context_.reader.forget(each.id);
    advance(each.id);
  }
  context_.requests.on_metadata();
}

/// Only the backup before a deletion names single topics. It repeats its request while it runs.
void TierHost::take_upload_requests() {
  constexpr Duration kDeletionTimeMax = std::chrono::seconds(10);
  const controller::BackupStatus& status = context_.backup_status();
  const Offset seen_end = std::exchange(metadata_end_, context_.image().end_offset());
  if (status.uploads_requested >= seen_end) next_second_ = context_.now();
  for (const auto& [topic, requested] : status.topic_uploads_requested) {
    if (requested < seen_end) continue;
    next_second_ = context_.now();
    for (auto next = tiered_.lower_bound({topic, PartitionIndex(0)});
         next != tiered_.end() && next->first.topic_id == topic; ++next) {
      Partition* const partition = context_.partitions.find(next->first);
      if (partition == nullptr) continue;
      partition->replica().awaits_deletion_until = context_.now() + kDeletionTimeMax;
      partition->replica().uploads_tail = context_.has_shared_tiers();
    }
  }
}

void TierHost::take_settings() {
  const Settings& settings = context_.shard.metadata.settings();
  context_.upload_interval =
      std::chrono::milliseconds(settings.get_long("millrace.tier.upload.interval.ms"));
  context_.sweep_rounds = controller::BackupSchedule(settings).sweep_rounds();
  if (const std::optional<TierMemory>& shared = context_.shard.config.tier) {
    shared->copy_rate->set_limit(settings.get_long("remote.log.manager.copy.max.bytes.per.second"));
    shared->fetch_rate->set_limit(
        settings.get_long("remote.log.manager.fetch.max.bytes.per.second"));
  }
}

/// Whether backups need the store, even if this shard has no tiered partition.
bool TierHost::needs_store() const {
  if (is_closed_ || !context_.shard.config.tier || !context_.shard.metadata.is_there())
    return false;
  return context_.needs_store || !context_.store().is_zero() ||
         (context_.shard.index == ShardIndex(0) && !context_.backup_status().other_stores.empty());
}

void TierHost::on_io_done(std::uint64_t token, Result<storage::ObjectResponse> response) {
  context_.io.on_done(token, std::move(response));
  resume_woken();
  start_uploads();
}

void TierHost::on_tick() {
  context_.cache.on_tick();
  resume_woken();
  if (tiered_.empty() && !needs_store()) return;
  for (const TopicPartitionId& id : std::exchange(downloading_, {})) advance(id);
  if (context_.now() >= next_second_) on_second();
  start_uploads();
  maybe_commit();
}

void TierHost::finish_event() {
  PartitionContext& requests = context_.partitions.context();
  // A LeaderTier must not outlive its partition by an event.
  for (const TopicPartitionId& id : context_.shard.output.released_partitions) advance(id);
  if (requests.awaiting_tier.empty() && requests.remote_lookups.empty()) return;
  for (const TopicPartitionId& id : std::exchange(requests.awaiting_tier, {})) advance(id);
  for (const OffsetLookupRequest& request : std::exchange(requests.remote_lookups, {}))
    lookups_.start(request);
}

void TierHost::close() {
  is_closed_ = true;
  tiered_.clear();
}

void TierHost::resume_woken() {
  for (const TopicPartitionId& id : context_.io.take_woken()) {
    context_.partitions.wake_fetches(id);
    lookups_.resume(id);
    advance(id);
  }
}

void TierHost::on_second() {
  next_second_ = context_.now() + std::chrono::seconds(1);
  const std::chrono::milliseconds interval(
      context_.shard.metadata.settings().get_long("log.retention.check.interval.ms"));
  const bool applies_retention =
      context_.can_use_store() && std::chrono::duration_cast<std::chrono::milliseconds>(
                                      context_.now() - last_retention_) >= interval;
  if (applies_retention) last_retention_ = context_.now();
  bool has_leader = false;
  for (auto next = tiered_.begin(); next != tiered_.end();) {
    const TopicPartitionId id = (next++)->first;
    has_leader = advance(id) != nullptr || has_leader;
    if (!applies_retention || !tiered_.contains(id)) continue;
    Partition& partition = *context_.partitions.find(id);
    partition.apply_local_retention();
    if (partition.replica().log->has_ops()) context_.partitions.publish_changes(partition);
  }
  store_.advance(has_leader || needs_store());
}

/// Does what the partition needs now. Returns null unless it is tiered and leads.
LeaderTier* TierHost::advance(const TopicPartitionId& id) {
  const auto found = tiered_.find(id);
  if (found == tiered_.end()) return nullptr;
  Partition* const partition = context_.partitions.find(id);
  if (partition == nullptr || !partition->replica().has_usable_log() ||
      !partition->replica().tier.owns_log_start(*partition->replica().log)) {
    tiered_.erase(found);
    context_.reader.forget(id);
    return nullptr;
  }
  TieredPartition& tiered = found->second;
  update_role(tiered, *partition);
  if (tiered.restart.advance(context_, *partition)) downloading_.insert(id);
  if (!tiered.leader) return nullptr;
  tiered.leader->advance(context_.can_use_store());
  if (context_.can_use_store() && tiered.leader->has_due_upload() &&
      !std::exchange(tiered.is_queued, true))
    upload_queue_.push_back(id);
  if (tiered.leader->wanted_commit()) uncommitted_.insert(id);
  return tiered.leader.get();
}

void TierHost::update_role(TieredPartition& tiered, Partition& partition) {
  LocalReplica& replica = partition.replica();
  const bool leads = partition.leader() != nullptr && !partition.is_handing_over() &&
                     !replica.must_restart_to_lead() && !replica.log->truncating();
  if (tiered.leader && (!leads || tiered.leader->epoch() != replica.leadership.leader_epoch)) {
    tiered.leader.reset();
    replica.tier = {.state = replica.tier.state};
  }
  if (leads && !tiered.leader) tiered.leader = std::make_unique<LeaderTier>(context_, partition);
}

void TierHost::start_uploads() {
  while (!upload_queue_.empty() && context_.can_use_store() &&
         context_.shard.config.tier->copy_rate->allows(context_.now()) &&
         context_.shard.config.tier->uploads->try_admit()) {
    const TopicPartitionId id = upload_queue_.front();
    upload_queue_.pop_front();
    if (!tiered_.contains(id) || !tiered_.at(id).is_queued) continue;
    LeaderTier* const leader = advance(id);
    if (tiered_.contains(id)) tiered_.at(id).is_queued = false;
    if (leader != nullptr && leader->has_due_upload()) leader->start_upload();
    if (context_.shared_uploads.is_full()) upload_shared_object();
  }
  if (context_.shared_uploads.is_due() && context_.can_use_store()) upload_shared_object();
}

void TierHost::upload_shared_object() {
  context_.shared_uploads.upload(context_.names(storage::shared_prefix(context_.store())));
}

void TierHost::maybe_commit() {
  if (is_committing_ || context_.now() < next_commit_) return;
  controller::CommitTiers command{context_.shard.config.node_id, context_.readable_store, {}};
  while (!uncommitted_.empty() && command.commits.size() < controller::kTierCommitsMax) {
    const TopicPartitionId id = *uncommitted_.begin();
    const LeaderTier* const leader = advance(id);
    uncommitted_.erase(id);
    if (auto commit = leader != nullptr ? leader->wanted_commit() : std::nullopt)
      command.commits.push_back(std::move(*commit));
  }
  const bool proposes_store = context_.store().is_zero() && !command.store.is_zero();
  if (command.commits.empty() && !proposes_store) return;
  is_committing_ = true;
  next_commit_ = context_.now() + kTierCommitInterval;
  context_.requests.submit(scope_, {std::move(command)},
                           [this](const auto& /*result*/) { is_committing_ = false; });
}

void TierHost::add_counters(ShardCounters& counters) const {
  counters.remote_copies = context_.io.copies();
  counters.remote_fetches = context_.io.fetches();
}

/// The S3 client reports the other errors of the StoreCheck.
void TierHost::add_findings(health::NodeCondition& condition) const {
  const std::optional<Error>& error = context_.store_error;
  if (!error || (error->code != ErrorCode::kNotFound && error->code != ErrorCode::kCorrupt)) return;
  condition.findings.push_back(
      {"wrong_bucket",
       "its bucket lacks this cluster's objects, so it keeps all records on disk; "
       "set millrace.s3.url as on the other nodes, and restart it; if the objects are lost, run "
       "millrace backup reset"});
}

/// The first shard reports the budgets that all share.
ShardMemory::Use TierHost::memory() const {
  const std::optional<TierMemory>& memory = context_.shard.config.tier;
  ShardMemory::Use use;
  if (!memory || context_.shard.index != ShardIndex(0)) return use;
  for (const auto& budget : {memory->uploads, memory->blocks, memory->indexes}) {
    use.bytes += budget->used();
    use.limit += budget->limit();
  }
  return use;
}

}  // namespace millrace::broker
