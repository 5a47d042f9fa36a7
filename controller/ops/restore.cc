#include <fmt/format.h>

#include <algorithm>

#include "controller/metadata/reassignment.h"
#include "controller/metadata/setting_versions.h"
#include "controller/metadata/snapshot.h"
#include "controller/ops/ops.h"
#include "controller/ops/refusal.h"
#include "controller/ops/tier_settings.h"
#include "controller/ops/topics.h"
#include "controller/planted.h"

namespace millrace::controller {

namespace {

/// A consumer that has read beyond the backup then finds its epoch ended, and detects the
/// truncation.
constexpr std::int64_t kRestoredEpochJump = 100'000;

Result<LeaderEpoch> restored_leader_epoch(const Topic& source, const Topic* replaced) {
  std::int64_t highest = 0;
  for (const Topic* const topic : {&source, replaced}) {
    for (std::size_t i = 0; topic != nullptr && i < topic->partitions.size(); ++i)
      highest = std::max<std::int64_t>(highest, topic->partitions[i].leader_epoch.value());
  }
  if (highest + 2 * kRestoredEpochJump > INT32_MAX)
    return fail(ErrorCode::kInvalidRequest, "its leader epochs are used up");
  return LeaderEpoch(static_cast<std::int32_t>(highest + kRestoredEpochJump));
}

/// A topic continues to copy only if its mirror is restored with it. Otherwise it is promoted at
/// the backup's end.
MirroredTopic restored_mirror_state(const MetadataImage& excerpt, const Topic& source,
                                    MirroredTopic state) {
  const bool was_read_only = state.is_read_only();
  const bool has_mirror = excerpt.mirror(state.mirror) != nullptr;
  const bool copies = has_mirror && state.follows_source();
  if (!copies) state.mirror.clear();
  state.state = copies ? MirrorState::kCopying : MirrorState::kPromoted;
  state.attempt = kNoOffset;
  for (std::size_t i = 0; i < state.partitions.size(); ++i) {
    MirroredPartition& partition = state.partitions[i];
    const TierState* const tier =
        excerpt.tier({source.id, PartitionIndex(static_cast<std::int32_t>(i))});
    const Offset end = tier != nullptr ? tier->end : Offset(0);
    if (was_read_only) {
      partition.sealed_epoch = copies ? kNoLeaderEpoch : source.partitions[i].leader_epoch;
      partition.sealed_end = copies ? kNoOffset : end;
    }
    partition.sealed_end = std::min(partition.sealed_end, end);
  }
  return state;
}

/// Plans one RestoreTopics.
class RestorePlanner {
 public:
  RestorePlanner(const Context& context, const RestoreTopics& command, const MetadataImage& excerpt)
      : context_(context), command_(command), excerpt_(excerpt), batch_(context.image) {}

  Plan plan() {
    Restore restore{
        context_.image.end_offset(), command_.backup, command_.time, {}, command_.offset_lists};
    for (const Topic* source : excerpt_.topics()) {
      ItemResult item;
      item.name = command_.new_name.empty() ? source->name : command_.new_name;
      auto records = restore_topic(*source, item);
      if (records) restore.topics.emplace(source->id, item.id);
      batch_.add(std::move(item), std::move(records));
    }
    Plan plan = batch_.finish(false);
    if (!restore.topics.empty()) plan.records.emplace_back(BackupRecord{std::move(restore)});
    for (auto [name, mirror] : *excerpt_.mirrors()) {
      mirror.is_paused = true;
      if (context_.image.mirror(name) == nullptr)
        plan.records.emplace_back(MirrorRecord{name, std::move(mirror)});
    }
    if (excerpt_.next_producer_id() > context_.image.next_producer_id())
      plan.records.emplace_back(ProducerIdsRecord{excerpt_.next_producer_id()});
    return plan;
  }

 private:
  [[nodiscard]] NewTopic definition_of(const Topic& source, const std::string& name) const {
    std::size_t replicas = target_replicas(source.partitions.front()).size();
    if (command_.is_drill) replicas = std::min(replicas, context_.image.brokers().size());
    NewTopic topic{name,
                   static_cast<std::int32_t>(source.partitions.size()),
                   static_cast<std::int16_t>(replicas),
                   {},
                   {}};
    if (const auto min_isr = source.configs.find("min.insync.replicas");
        min_isr != source.configs.end())
      topic.configs.emplace_back(*min_isr);
    return topic;
  }

  Result<MetadataTransaction> restore_topic(const Topic& source, ItemResult& item) const {
    if (source.partitions.empty())
      return fail(ErrorCode::kInvalidPartitions, "the topic has no partitions");
    const Topic* const replaced = batch_.image().topic(item.name);
    MetadataTransaction records;
    if (replaced != nullptr && command_.replaces) {
      ASSIGN_OR_RETURN(records, delete_topic(context_, batch_.image(), {item.name, {}}, item));
    }
    ASSIGN_OR_RETURN(const ImagePtr without, apply_records(batch_.image(), records));
    ASSIGN_OR_RETURN(const LeaderEpoch epoch, restored_leader_epoch(source, replaced));
    ASSIGN_OR_RETURN(MetadataTransaction created,
                     create_topic(context_, *without, definition_of(source, item.name), item));
    for (MetadataRecord& record : created) {
      if (auto* const partition = std::get_if<PartitionRecord>(&record))
        partition->state.leader_epoch = epoch;
      if (!std::holds_alternative<ConfigRecord>(record)) records.push_back(std::move(record));
    }
    // The topic has run with these settings, so they are not checked like those of a new topic.
    RETURN_IF_ERROR(check_setting_versions(context_.image, {}, source.configs));
    if (planted(Bug::kRestoreChecksSettings))
      RETURN_IF_ERROR(check_topic_configs(context_, source.configs));
    item.configs = source.configs;
    for (const auto& [name, value] : source.configs)
      records.emplace_back(ConfigRecord{item.id, name, value});
    for (std::int32_t i = 0; i < item.partitions; ++i) {
      const TierState* const tier = excerpt_.tier({source.id, PartitionIndex(i)});
      if (tier == nullptr) continue;
      TierState state = *tier;
      state.tail.reset();
      if (state.required_version() > context_.image.version_level())
        return fail(ErrorCode::kUnsupportedVersion, "its backup needs a higher millrace.version");
      state.version = context_.image.end_offset();
      state.is_trimmed =
          !state.is_empty() && !needs_local_records(context_.settings, source.configs);
      records.emplace_back(TierRecord{{item.id, PartitionIndex(i)}, std::move(state)});
    }
    if (source.mirrored)
      records.emplace_back(
          MirroredTopicRecord{item.id, restored_mirror_state(excerpt_, source, *source.mirrored)});
    return records;
  }

  const Context& context_;
  const RestoreTopics& command_;
  const MetadataImage& excerpt_;
  TopicBatch batch_;
};

Result<BackupRecord> pin_own_backup(const MetadataImage& image, const std::string& name) {
  for (const auto& [number, backup] : image.backups().all()) {
    if (backup.name != name || !image.backups().can_restore(backup)) continue;
    Backup pinned = backup;
    if (!planted(Bug::kRestoreNotPinned)) pinned.restored_at = image.end_offset();
    return BackupRecord{std::move(pinned)};
  }
  return fail(ErrorCode::kInvalidRequest, "the backup has just expired; choose a later one");
}

Result<BackupRecord> add_other_stores(const MetadataImage& image, const RestoreTopics& command) {
  BackupStatus status = image.backups().status();
  for (const Uuid& store : command.stores) {
    const auto known = status.other_stores.find(store);
    if (store == image.tier_store() ||
        (known != status.other_stores.end() && known->second != kNoOffset))
      return fail(ErrorCode::kInvalidRequest,
                  fmt::format("this cluster deletes unused objects in store {}; use millrace topic "
                              "restore, or a new cluster",
                              store.to_string()));
    if (!command.is_drill && status.other_stores.size() < kOtherStoresMax)
      status.other_stores.emplace(store, kNoOffset);
  }
  return BackupRecord{std::move(status)};
}

}  // namespace

Plan plan(const Context& context, const RestoreTopics& command) {
  const MetadataImage& image = context.image;
  if (image.version_level() < kTierVersion)
    return refuse(ErrorCode::kUnsupportedVersion, "a restore needs millrace.version 5");
  if (image.backups().restores().size() >= kRestoresMax)
    return refuse(
        ErrorCode::kPolicyViolation,
        fmt::format("there were {} restores within a day; try again later", kRestoresMax));
  const auto excerpt = load_image(Offset(INT64_MAX), {command.excerpt});
  if (!excerpt) return refuse(ErrorCode::kInvalidRequest, excerpt.error().message);
  auto protection = command.stores.empty() ? pin_own_backup(image, command.backup)
                                           : add_other_stores(image, command);
  if (!protection) return refuse(protection.error().code, protection.error().message);
  Plan plan = RestorePlanner(context, command, **excerpt).plan();
  if (command.validate_only) plan.records.clear();
  if (!plan.records.empty()) plan.records.emplace_back(std::move(*protection));
  return plan;
}

}  // namespace millrace::controller
