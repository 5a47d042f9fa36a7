#include <fmt/format.h>

#include <algorithm>

#include "controller/metadata/backup_schedule.h"
#include "controller/ops/ops.h"
#include "controller/ops/refusal.h"

namespace millrace::controller {

namespace {

/// Beyond kUnscheduledBackupsMax, so that other unscheduled backups leave room for deletions.
constexpr std::size_t kBackupsForDeletions = 2'000;

/// Returns the newest complete backup that is old enough to be the oldest. Too many backups make
/// the oldest one expire in any case.
Offset next_kept_from(const BackupCatalog& catalog, const BackupSchedule& schedule,
                      TimestampMs now) {
  const BackupStatus& status = catalog.status();
  Offset kept_from = status.kept_from;
  std::optional<Offset> next;
  std::size_t kept = 0;
  for (const auto& [number, backup] : catalog.all()) {
    if (backup.image_end <= status.kept_from) continue;
    ++kept;
    next = std::min(next.value_or(backup.image_end), backup.image_end);
    if (backup.is_complete && now - backup.time >= schedule.keep_ms &&
        status.round - backup.round >= schedule.kept_rounds_min())
      kept_from = std::max(kept_from, backup.image_end);
  }
  return next && kept >= kBackupsMax ? std::max(kept_from, *next) : kept_from;
}

void begin_backup_round(const Context& context, TimestampMs now, BackupStatus& status,
                        MetadataTransaction& records) {
  const BackupCatalog& catalog = context.image.backups();
  const BackupSchedule schedule(context.settings);
  ++status.round;
  status.round_time = now;
  status.floor = std::max(status.floor, status.round - schedule.sweep_rounds());
  status.kept_from = next_kept_from(catalog, schedule, now);
  for (const auto& [number, backup] : catalog.all()) {
    const bool has_failed_long_ago =
        !backup.is_stored() && std::cmp_greater(status.round - backup.round, kBackupsMax);
    if (has_failed_long_ago ||
        std::max({number, backup.image_end, backup.restored_at}) < status.kept_from)
      records.emplace_back(BackupRecord{Backup{number}, true});
  }
  for (const auto& [number, restore] : catalog.restores()) {
    if (restore.is_imported() && now - restore.time >= schedule.retention_pause_ms())
      records.emplace_back(BackupRecord{Restore{number}, true});
  }
}

Status begin_backup(const Context& context, const AlterBackups& command, BackupStatus& status,
                    MetadataTransaction& records) {
  const Backup& wanted = command.backup;
  const auto is_unscheduled = [](const auto& each) { return !each.second.is_scheduled; };
  if (wanted.is_scheduled) {
    if (wanted.round != status.round + 1)
      return fail(ErrorCode::kAlreadyExists, "another node has begun this backup");
    begin_backup_round(context, command.time, status, records);
  } else if (const std::size_t limit =
                 kUnscheduledBackupsMax + (command.topics.empty() ? 0 : kBackupsForDeletions);
             std::cmp_greater_equal(
                 std::ranges::count_if(context.image.backups().all(), is_unscheduled), limit)) {
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("{} unscheduled backups are kept already; wait until some expire, or "
                            "lower millrace.backup.keep.ms",
                            limit));
  }
  if (status.first_time == kNoTimestamp) status.first_time = command.time;
  status.interval_ms = BackupSchedule(context.settings).interval_ms;
  status.offsets_requested = context.image.end_offset();
  records.emplace_back(BackupRecord{
      Backup{context.image.end_offset(), wanted.ticket, status.round, wanted.is_scheduled}});
  return {};
}

void request_uploads(const MetadataImage& image, const std::vector<TopicId>& topics,
                     BackupStatus& status) {
  if (topics.empty()) status.uploads_requested = image.end_offset();
  for (const TopicId& topic : topics) status.topic_uploads_requested[topic] = image.end_offset();
  std::erase_if(status.topic_uploads_requested, [&](const auto& each) {
    return topics.empty() || image.topic(each.first) == nullptr;
  });
}

Status finish_backup(const BackupCatalog& catalog, const Backup& backup, BackupStatus& status,
                     MetadataTransaction& records) {
  const Backup* const begun = catalog.find_by_ticket(backup.ticket);
  if (begun == nullptr || begun->number != backup.number || !catalog.can_restore(backup))
    return fail(ErrorCode::kInvalidRequest,
                "the backup has expired before it was stored; raise millrace.backup.keep.ms");
  if (begun->is_stored()) return {};
  if (backup.is_complete) status.complete_time = backup.time;
  records.emplace_back(BackupRecord{backup});
  return {};
}

/// The other cluster may also need the objects of the adopted stores.
Status leave_store(const MetadataImage& image, const AlterBackups& command, BackupStatus& status,
                   MetadataTransaction& records) {
  const Backup& found = command.backup;
  if (command.store.is_zero() || command.store != image.tier_store() ||
      (found.number != kNoOffset && !image.backups().is_foreign(found.number, found.ticket)))
    return fail(ErrorCode::kAlreadyExists, "the node's metadata was outdated");
  if (status.other_stores.size() >= kOtherStoresMax)
    return fail(
        ErrorCode::kPolicyViolation,
        fmt::format("the cluster has used {} stores, and cannot take another", kOtherStoresMax));
  status.other_stores.emplace(command.store, kNoOffset);
  for (auto& [store, adopted_at] : status.other_stores) adopted_at = kNoOffset;
  records.emplace_back(TierStoreRecord{});
  return {};
}

/// Each leader then uploads its log again, and its TierRepair raises the log start offset to that
/// log's start.
Status reset_store(const MetadataImage& image, const AlterBackups& command, BackupStatus& status,
                   MetadataTransaction& records) {
  if (image.version_level() < kSharedTierVersion)
    return fail(ErrorCode::kUnsupportedVersion, "a new store needs millrace.version 6");
  RETURN_IF_ERROR(leave_store(image, command, status, records));
  status.first_time = command.time;
  status.complete_time = status.sweep_time = kNoTimestamp;
  for (const auto& [id, tier] : image.tiers()) {
    if (!tier.is_empty() || tier.tail)
      records.emplace_back(TierRecord{
          id, TierState{image.end_offset(), tier.start, tier.lowest_fetch_offset, tier.start}});
  }
  for (const auto& [number, backup] : image.backups().all())
    records.emplace_back(BackupRecord{Backup{number}, true});
  for (const auto& [partition, list] : image.backups().offset_lists())
    records.emplace_back(BackupRecord{OffsetList{partition}, true});
  for (const auto& [number, restore] : image.backups().restores()) {
    if (!restore.is_imported())
      records.emplace_back(
          BackupRecord{Restore{number, restore.backup, restore.time, restore.topics}});
  }
  return {};
}

Status adopt_store(const MetadataImage& image, const Uuid& store, BackupStatus& status) {
  const auto found = status.other_stores.find(store);
  if (found == status.other_stores.end())
    return fail(
        ErrorCode::kInvalidRequest,
        fmt::format(
            "this cluster has neither left store {} nor been restored from it, except in a drill; "
            "millrace backup status lists those that it can adopt",
            store.to_string()));
  if (found->second == kNoOffset) found->second = image.end_offset();
  return {};
}

Status alter_backups(const Context& context, const AlterBackups& command, BackupStatus& status,
                     MetadataTransaction& records) {
  using enum AlterBackups::Action;
  switch (command.action) {
    case kBegin:
      return begin_backup(context, command, status, records);
    case kRequestUploads:
      request_uploads(context.image, command.topics, status);
      break;
    case kFinish:
      return finish_backup(context.image.backups(), command.backup, status, records);
    case kFinishSweep:
      status.sweep_time = command.time;
      break;
    case kLeaveStore:
      return leave_store(context.image, command, status, records);
    case kAdoptStore:
      return adopt_store(context.image, command.store, status);
    case kResetStore:
      return reset_store(context.image, command, status, records);
  }
  return {};
}

bool accepts_offset_list(const MetadataImage& image, const OffsetList& list) {
  const BackupCatalog& catalog = image.backups();
  const auto current = catalog.offset_lists().find(list.partition);
  if (current != catalog.offset_lists().end() && current->second.as_of >= list.as_of) return false;
  return list.name.empty() || (list.round >= catalog.status().floor &&
                               list.name.starts_with(image.tier_store().to_string()));
}

}  // namespace

Plan plan(const Context& context, const AlterBackups& command) {
  if (context.image.version_level() < kTierVersion)
    return refuse(ErrorCode::kUnsupportedVersion, "backups need millrace.version 5");
  Plan plan;
  BackupStatus status = context.image.backups().status();
  if (const Status done = alter_backups(context, command, status, plan.records); !done)
    return refuse(done.error().code, done.error().message);
  if (status != context.image.backups().status())
    plan.records.emplace_back(BackupRecord{std::move(status)});
  return plan;
}

Plan plan(const Context& context, const ReportOffsetLists& command) {
  const MetadataImage& image = context.image;
  const Topic* const topic = image.topic(std::string_view("__consumer_offsets"));
  if (topic == nullptr || image.version_level() < kTierVersion) return {};
  const auto is_coordinator = [&](PartitionIndex index) {
    const Partition* const partition = image.partition({topic->id, index});
    return partition != nullptr && partition->leader == command.broker;
  };
  Plan plan;
  for (const OffsetList& list : command.uploaded) {
    if (is_coordinator(list.partition) && accepts_offset_list(image, list))
      plan.records.emplace_back(BackupRecord{list});
  }
  std::map<Offset, Restore> changed;
  for (const auto& [number, partition] : command.imported) {
    const auto found = image.backups().restores().find(number);
    if (found != image.backups().restores().end() && !found->second.is_imported() &&
        is_coordinator(partition))
      changed.try_emplace(number, found->second).first->second.imported.insert(partition);
  }
  for (auto& [number, restore] : changed) {
    if (restore.imported.size() == topic->partitions.size()) {
      restore.offset_lists.clear();
      restore.imported.clear();
    }
    plan.records.emplace_back(BackupRecord{std::move(restore)});
  }
  return plan;
}

}  // namespace millrace::controller
