#include "controller/metadata/entries/backups.h"

#include "controller/metadata/entries/parts.h"
#include "proto/metadata.pb.h"

namespace millrace::controller::entries {

namespace {

using IdsAtOffsets = google::protobuf::RepeatedPtrField<metadata::v1::IdAtOffset>;

template <class Id>
void fill_ids_at_offsets(const std::map<Id, Offset>& from, IdsAtOffsets& to) {
  for (const auto& [id, offset] : from) {
    auto& added = *to.Add();
    added.set_id(bytes_of(id));
    added.set_offset(offset.value());
  }
}

template <class Id>
Status read_ids_at_offsets(const IdsAtOffsets& from, std::map<Id, Offset>& to) {
  for (const auto& each : from) {
    RETURN_IF_ERROR(check_known(each));
    ASSIGN_OR_RETURN(const Uuid id, uuid_of(each.id()));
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
  RETURN_IF_ERROR(check_known(from));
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

void fill_restore(const Restore& from, metadata::v1::Restore& to) {
  to.set_number(from.number.value());
  to.set_backup(from.backup);
  to.set_time_ms(from.time.value());
  for (const auto& [source, id] : from.topics) {
    auto& added = *to.add_topics();
    added.set_source_id(bytes_of(source));
    added.set_id(bytes_of(id));
  }
  for (const OffsetList& list : from.offset_lists) fill_offset_list(list, *to.add_offset_lists());
  for (const PartitionIndex partition : from.imported) to.add_imported(partition.value());
}

Result<Restore> read_restore(const metadata::v1::Restore& from) {
  RETURN_IF_ERROR(check_known(from));
  Restore restore{.number = Offset(from.number()),
                  .backup = from.backup(),
                  .time = TimestampMs(from.time_ms())};
  for (const auto& each : from.topics()) {
    RETURN_IF_ERROR(check_known(each));
    ASSIGN_OR_RETURN(const Uuid source, uuid_of(each.source_id()));
    ASSIGN_OR_RETURN(const Uuid id, uuid_of(each.id()));
    restore.topics.emplace(TopicId(source), TopicId(id));
  }
  for (const auto& each : from.offset_lists()) {
    RETURN_IF_ERROR(check_known(each));
    restore.offset_lists.push_back(read_offset_list(each));
  }
  for (const std::int32_t partition : from.imported()) restore.imported.emplace(partition);
  return restore;
}

}  // namespace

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
          .restored_at = Offset(from.restored_at())};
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

void fill_backup_item(const BackupRecord& from, metadata::v1::BackupItem& to) {
  to.set_is_removed(from.is_removed);
  if (const auto* item = std::get_if<BackupStatus>(&from.item))
    fill_backup_status(*item, *to.mutable_status());
  if (const auto* item = std::get_if<Backup>(&from.item)) fill_backup(*item, *to.mutable_backup());
  if (const auto* item = std::get_if<OffsetList>(&from.item))
    fill_offset_list(*item, *to.mutable_offset_list());
  if (const auto* item = std::get_if<Restore>(&from.item))
    fill_restore(*item, *to.mutable_restore());
}

Result<MetadataRecord> read_backup_item(const metadata::v1::BackupItem& from) {
  RETURN_IF_ERROR(check_known(from));
  RETURN_IF_ERROR(check_known(from.backup()));
  RETURN_IF_ERROR(check_known(from.offset_list()));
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
    return corrupt("a backup record without an item");
  }
  return MetadataRecord(std::move(record));
}

}  // namespace millrace::controller::entries
