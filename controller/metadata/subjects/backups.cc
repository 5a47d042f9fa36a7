#include "controller/metadata/subjects/backups.h"

#include "controller/metadata/codec.h"
#include "controller/metadata/commands/parts.h"
#include "controller/metadata/entries/parts.h"
#include "controller/metadata/subjects/image_change.h"
#include "controller/metadata/subjects/restore_topics.h"
#include "controller/metadata/subjects/snapshot_records.h"
#include "proto/command.pb.h"
#include "proto/metadata.pb.h"

namespace millrace::controller {
namespace {

// --- The record ---

using IdsAtOffsets = google::protobuf::RepeatedPtrField<metadata::v1::IdAtOffset>;

template <class Id>
void fill_ids_at_offsets(const std::map<Id, Offset>& from, IdsAtOffsets& to) {
  for (const auto& [id, offset] : from) {
    auto& added = *to.Add();
    added.set_id(entries::bytes_of(id));
    added.set_offset(offset.value());
  }
}

template <class Id>
Status read_ids_at_offsets(const IdsAtOffsets& from, std::map<Id, Offset>& to) {
  for (const auto& each : from) {
    RETURN_IF_ERROR(entries::check_known(each));
    ASSIGN_OR_RETURN(const Uuid id, entries::uuid_of(each.id()));
    to.emplace(Id(id), Offset(each.offset()));
  }
  return {};
}

void fill_backup_status(const BackupStatus& from, metadata::v1::BackupStatus& to) {
  to.set_round(from.round);
  to.set_floor(from.floor);
  to.set_kept_from(from.kept_from.value());
  to.set_offsets_requested(from.offsets_requested.value());
  to.set_uploads_requested(from.uploads_requested.value());
  to.set_first_time(from.first_time.value());
  to.set_round_time(from.round_time.value());
  to.set_complete_time(from.complete_time.value());
  to.set_sweep_time(from.sweep_time.value());
  to.set_interval_ms(from.interval_ms);
  fill_ids_at_offsets(from.topic_uploads_requested, *to.mutable_topic_uploads_requested());
  fill_ids_at_offsets(from.other_stores, *to.mutable_other_stores());
}

Result<BackupStatus> read_backup_status(const metadata::v1::BackupStatus& from) {
  RETURN_IF_ERROR(entries::check_known(from));
  BackupStatus status{.round = from.round(),
                      .floor = from.floor(),
                      .kept_from = Offset(from.kept_from()),
                      .offsets_requested = Offset(from.offsets_requested()),
                      .uploads_requested = Offset(from.uploads_requested()),
                      .first_time = TimestampMs(from.first_time()),
                      .round_time = TimestampMs(from.round_time()),
                      .complete_time = TimestampMs(from.complete_time()),
                      .sweep_time = TimestampMs(from.sweep_time()),
                      .interval_ms = from.interval_ms()};
  RETURN_IF_ERROR(
      read_ids_at_offsets(from.topic_uploads_requested(), status.topic_uploads_requested));
  RETURN_IF_ERROR(read_ids_at_offsets(from.other_stores(), status.other_stores));
  return status;
}

void fill_backup(const Backup& from, metadata::v1::Backup& to) {
  to.set_number(from.number.value());
  to.set_ticket(from.ticket);
  to.set_round(from.round);
  to.set_is_scheduled(from.is_scheduled);
  to.set_name(from.name);
  to.set_bytes(from.bytes);
  to.set_image_end(from.image_end.value());
  to.set_time_ms(from.time.value());
  to.set_is_complete(from.is_complete);
  to.set_topics_checksum(from.topics_checksum);
  to.set_restored_at(from.restored_at.value());
  for (const std::string& topic : from.deleted_topics) to.add_deleted_topics(topic);
}

Backup read_backup(const metadata::v1::Backup& from) {
  return {.number = Offset(from.number()),
          .ticket = from.ticket(),
          .round = from.round(),
          .is_scheduled = from.is_scheduled(),
          .name = from.name(),
          .bytes = from.bytes(),
          .image_end = Offset(from.image_end()),
          .time = TimestampMs(from.time_ms()),
          .is_complete = from.is_complete(),
          .topics_checksum = from.topics_checksum(),
          .restored_at = Offset(from.restored_at()),
          .deleted_topics = {from.deleted_topics().begin(), from.deleted_topics().end()}};
}

std::int16_t version_of_backup_item(const BackupRecord& record) {
  const auto* const backup = std::get_if<Backup>(&record.item);
  return backup != nullptr && !backup->deleted_topics.empty() ? kSharedTierVersion : kTierVersion;
}

void fill_offset_list(const OffsetList& from, metadata::v1::OffsetList& to) {
  to.set_partition(from.partition.value());
  to.set_as_of(from.as_of.value());
  to.set_name(from.name);
  to.set_bytes(from.bytes);
  to.set_checksum(from.checksum);
  to.set_round(from.round);
}

OffsetList read_offset_list(const metadata::v1::OffsetList& from) {
  return {.partition = PartitionIndex(from.partition()),
          .as_of = Offset(from.as_of()),
          .name = from.name(),
          .bytes = from.bytes(),
          .checksum = from.checksum(),
          .round = from.round()};
}

void fill_restore(const Restore& from, metadata::v1::Restore& to) {
  to.set_number(from.number.value());
  to.set_backup(from.backup);
  to.set_time_ms(from.time.value());
  for (const auto& [source, id] : from.topics) {
    auto& added = *to.add_topics();
    added.set_source_id(entries::bytes_of(source));
    added.set_id(entries::bytes_of(id));
  }
  for (const OffsetList& list : from.offset_lists) fill_offset_list(list, *to.add_offset_lists());
  for (const PartitionIndex partition : from.imported) to.add_imported(partition.value());
}

Result<Restore> read_restore(const metadata::v1::Restore& from) {
  RETURN_IF_ERROR(entries::check_known(from));
  Restore restore{.number = Offset(from.number()),
                  .backup = from.backup(),
                  .time = TimestampMs(from.time_ms())};
  for (const auto& each : from.topics()) {
    RETURN_IF_ERROR(entries::check_known(each));
    ASSIGN_OR_RETURN(const Uuid source, entries::uuid_of(each.source_id()));
    ASSIGN_OR_RETURN(const Uuid id, entries::uuid_of(each.id()));
    restore.topics.emplace(TopicId(source), TopicId(id));
  }
  for (const auto& each : from.offset_lists()) {
    RETURN_IF_ERROR(entries::check_known(each));
    restore.offset_lists.push_back(read_offset_list(each));
  }
  for (const std::int32_t partition : from.imported()) restore.imported.emplace(partition);
  return restore;
}

void fill_backup_item(const BackupRecord& from, metadata::v1::Record& entry) {
  auto& to = *entry.mutable_backup_item();
  to.set_is_removed(from.is_removed);
  if (const auto* item = std::get_if<BackupStatus>(&from.item))
    fill_backup_status(*item, *to.mutable_status());
  if (const auto* item = std::get_if<Backup>(&from.item)) fill_backup(*item, *to.mutable_backup());
  if (const auto* item = std::get_if<OffsetList>(&from.item))
    fill_offset_list(*item, *to.mutable_offset_list());
  if (const auto* item = std::get_if<Restore>(&from.item))
    fill_restore(*item, *to.mutable_restore());
}

Result<BackupRecord> read_backup_item(const metadata::v1::Record& entry) {
  const auto& from = entry.backup_item();
  RETURN_IF_ERROR(entries::check_known(from));
  RETURN_IF_ERROR(entries::check_known(from.backup()));
  RETURN_IF_ERROR(entries::check_known(from.offset_list()));
  BackupRecord record{{}, from.is_removed()};
  if (from.has_backup()) {
    record.item = read_backup(from.backup());
  } else if (from.has_offset_list()) {
    record.item = read_offset_list(from.offset_list());
  } else if (from.has_restore()) {
    ASSIGN_OR_RETURN(record.item, read_restore(from.restore()));
  } else if (from.has_status() && !from.is_removed()) {
    ASSIGN_OR_RETURN(record.item, read_backup_status(from.status()));
  } else {
    return entries::corrupt("a backup record without an item");
  }
  return record;
}

template <class Key, class Item>
std::uint64_t replace_catalog_item(SharedMap<Key, Item>& items, const Key& key, const Item& item,
                                   bool is_removed) {
  const std::uint64_t before =
      items.contains(key) ? hash_of_record(BackupRecord{items.at(key)}) : 0;
  items.erase(key);
  if (!is_removed) items.insert({key, item});
  return (is_removed ? 0 : hash_of_record(BackupRecord{item})) - before;
}

std::uint64_t hash_of_status(const BackupStatus& status) {
  return status == BackupStatus() ? 0 : hash_of_record(BackupRecord{status});
}

Status apply_backup_item(const BackupRecord& record, ImageChange& change) {
  change.replace_hash(0, change.own(change.subject<BackupsImage>().catalog).apply(record));
  return {};
}

void snapshot_backups(const MetadataImage& image, SnapshotRecords& out) {
  const BackupCatalog& catalog = image.backups();
  if (catalog.status() != BackupStatus()) out.add(BackupRecord{catalog.status()});
  for (const auto& [number, backup] : catalog.all()) out.add(BackupRecord{backup});
  for (const auto& [partition, list] : catalog.offset_lists()) out.add(BackupRecord{list});
  for (const auto& [number, restore] : catalog.restores()) out.add(BackupRecord{restore});
}

// --- Commands ---

std::int16_t version_of_alter_backups(const AlterBackups& command) {
  return command.action == AlterBackups::Action::kResetStore
             ? kSharedTierVersion
             : version_of_backup_item({command.backup});
}

void fill_alter_backups(const AlterBackups& from, command::v1::Request& to) {
  auto& body = *to.mutable_alter_backups();
  body.set_action(static_cast<std::uint32_t>(from.action));
  body.set_store(commands::bytes_of(from.store));
  body.set_time_ms(from.time.value());
  fill_backup(from.backup, *body.mutable_backup());
  for (const TopicId& topic : from.topics) body.add_topics(commands::bytes_of(topic));
}

Result<AlterBackups> read_alter_backups(const command::v1::Request& request) {
  using enum AlterBackups::Action;
  const auto& from = request.alter_backups();
  ASSIGN_OR_RETURN(const auto action, commands::choice_of(from.action(), kBegin, kResetStore));
  ASSIGN_OR_RETURN(const Uuid store, commands::uuid_of(from.store()));
  AlterBackups command{action, store, TimestampMs(from.time_ms()), read_backup(from.backup())};
  for (const std::string& each : from.topics()) {
    ASSIGN_OR_RETURN(const Uuid topic, commands::uuid_of(each));
    command.topics.emplace_back(topic);
  }
  return command;
}

void fill_report_offset_lists(const ReportOffsetLists& from, command::v1::Request& to) {
  auto& body = *to.mutable_report_offset_lists();
  body.set_broker(from.broker.value());
  for (const OffsetList& list : from.uploaded) fill_offset_list(list, *body.add_uploaded());
  for (const auto& [restore, partition] : from.imported) {
    auto& added = *body.add_imported();
    added.set_restore(restore.value());
    added.set_partition(partition.value());
  }
}

Result<ReportOffsetLists> read_report_offset_lists(const command::v1::Request& request) {
  const auto& from = request.report_offset_lists();
  ReportOffsetLists command{NodeId(from.broker())};
  for (const auto& each : from.uploaded()) command.uploaded.push_back(read_offset_list(each));
  for (const auto& each : from.imported())
    command.imported.emplace_back(each.restore(), each.partition());
  return command;
}

void fill_restore_topics(const RestoreTopics& from, command::v1::Request& to) {
  auto& body = *to.mutable_restore_topics();
  body.set_backup(from.backup);
  body.set_time_ms(from.time.value());
  body.set_new_name(from.new_name);
  body.set_replaces(from.replaces);
  body.set_is_drill(from.is_drill);
  body.set_validate_only(from.validate_only);
  body.set_excerpt(std::string(as_text(encode(from.excerpt))));
  for (const OffsetList& list : from.offset_lists) fill_offset_list(list, *body.add_offset_lists());
  for (const Uuid& store : from.stores) body.add_stores(commands::bytes_of(store));
}

Result<RestoreTopics> read_restore_topics(const command::v1::Request& request) {
  const auto& from = request.restore_topics();
  RestoreTopics command{.backup = from.backup(),
                        .time = TimestampMs(from.time_ms()),
                        .new_name = from.new_name(),
                        .replaces = from.replaces(),
                        .is_drill = from.is_drill(),
                        .validate_only = from.validate_only()};
  auto excerpt = decode(as_bytes(from.excerpt()));
  if (!excerpt) return commands::malformed(excerpt.error().message);
  command.excerpt = std::move(*excerpt);
  for (const auto& each : from.offset_lists())
    command.offset_lists.push_back(read_offset_list(each));
  RETURN_IF_ERROR(commands::read_each(from.stores(), command.stores, commands::uuid_of));
  return command;
}

}  // namespace

constinit const RecordKind<BackupRecord> BackupRecord::kKind{
    .field = metadata::v1::Record::kBackupItem,
    .version = version_of_backup_item,
    .encode = fill_backup_item,
    .decode = read_backup_item,
    .apply = apply_backup_item,
    .hash = hash_of_snapshot<BackupRecord>,
    .snapshot = snapshot_backups,
};

constinit const CommandKind<AlterBackups> AlterBackups::kKind{
    .field = command::v1::Request::kAlterBackups,
    .is_admin_command = true,
    .version = version_of_alter_backups,
    .encode = fill_alter_backups,
    .decode = read_alter_backups,
};

constinit const CommandKind<ReportOffsetLists> ReportOffsetLists::kKind{
    .field = command::v1::Request::kReportOffsetLists,
    .is_admin_command = false,
    .version = since_version<kTierVersion>,
    .encode = fill_report_offset_lists,
    .decode = read_report_offset_lists,
};

constinit const CommandKind<RestoreTopics> RestoreTopics::kKind{
    .field = command::v1::Request::kRestoreTopics,
    .is_admin_command = true,
    .version = since_version<kTierVersion>,
    .encode = fill_restore_topics,
    .decode = read_restore_topics,
};

bool BackupCatalog::is_foreign(Offset number, std::uint64_t ticket) const {
  return number >= status_.kept_from &&
         (!backups_.contains(number) || backups_.at(number).ticket != ticket);
}

const Backup* BackupCatalog::find_by_ticket(std::uint64_t ticket) const {
  for (const auto& [number, backup] : backups_) {
    if (backup.ticket == ticket) return &backup;
  }
  return nullptr;
}

const Restore* BackupCatalog::restore_of(const TopicId& topic) const {
  const auto found = restored_topics_.find(topic);
  return found == restored_topics_.end() ? nullptr : &restores_.at(found->second);
}

bool BackupCatalog::is_restoring(const TopicId& topic) const {
  const Restore* const restore = restore_of(topic);
  return restore != nullptr && !restore->is_imported();
}

std::uint64_t BackupCatalog::apply(const BackupRecord& record) {
  if (const auto* const status = std::get_if<BackupStatus>(&record.item))
    return hash_of_status(*status) - hash_of_status(std::exchange(status_, *status));
  if (const auto* const backup = std::get_if<Backup>(&record.item))
    return replace_catalog_item(backups_, backup->number, *backup, record.is_removed);
  if (const auto* const list = std::get_if<OffsetList>(&record.item))
    return replace_catalog_item(offset_lists_, list->partition, *list, record.is_removed);
  const auto& restore = std::get<Restore>(record.item);
  if (restores_.contains(restore.number)) {
    for (const auto& [source, topic] : restores_.at(restore.number).topics)
      restored_topics_.erase(topic);
  }
  if (!record.is_removed) {
    for (const auto& [source, topic] : restore.topics)
      restored_topics_.insert({topic, restore.number});
  }
  return replace_catalog_item(restores_, restore.number, restore, record.is_removed);
}

}  // namespace millrace::controller
